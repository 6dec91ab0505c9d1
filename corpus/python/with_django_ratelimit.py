"""An application with django-ratelimit: 10 requests in 4 seconds."""

import os

import waitress
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path
from django_ratelimit.decorators import ratelimit

settings.configure(
    SECRET_KEY="corpus",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes"],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    SESSION_ENGINE="django.contrib.sessions.backends.signed_cookies",
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"]}},
)


def search(request: HttpRequest) -> HttpResponse:
    return HttpResponse(status=429 if request.limited else 200)


urlpatterns = [
    path(name, ratelimit(group=name, key=key, rate="10/4s", block=False)(search))
    for name, key in [("right", "get:user"), ("anonymous", "user")]
]
waitress.serve(get_wsgi_application(), host="127.0.0.1", port=int(os.environ["PORT"]), threads=8)
