### Warnings about servers, drivers and load hosts.
