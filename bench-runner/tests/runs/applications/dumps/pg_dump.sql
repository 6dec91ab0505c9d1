--
-- PostgreSQL database dump
--

\restrict CAffags9OUCnwLfM4S3PXS22sO1FNfw0BXJvy9y1yDh63uFUjCbe4p54muiG1As

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: mall; Type: DATABASE; Schema: -; Owner: shop
--

CREATE DATABASE mall WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C.UTF-8';


ALTER DATABASE mall OWNER TO shop;

\unrestrict CAffags9OUCnwLfM4S3PXS22sO1FNfw0BXJvy9y1yDh63uFUjCbe4p54muiG1As
\connect mall
\restrict CAffags9OUCnwLfM4S3PXS22sO1FNfw0BXJvy9y1yDh63uFUjCbe4p54muiG1As

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: goods; Type: TABLE; Schema: public; Owner: shop
--

CREATE TABLE public.goods (
    id bigint NOT NULL,
    stock integer NOT NULL
);


ALTER TABLE public.goods OWNER TO shop;

--
-- Name: labels; Type: TABLE; Schema: public; Owner: shop
--

CREATE TABLE public.labels (
    id integer NOT NULL,
    name text
);


ALTER TABLE public.labels OWNER TO shop;

--
-- Name: labels_id_seq; Type: SEQUENCE; Schema: public; Owner: shop
--

CREATE SEQUENCE public.labels_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


ALTER TABLE public.labels_id_seq OWNER TO shop;

--
-- Name: labels_id_seq; Type: SEQUENCE OWNED BY; Schema: public; Owner: shop
--

ALTER SEQUENCE public.labels_id_seq OWNED BY public.labels.id;


--
-- Name: named; Type: VIEW; Schema: public; Owner: shop
--

CREATE VIEW public.named AS
 SELECT labels.name
   FROM public.labels;


ALTER TABLE public.named OWNER TO shop;

--
-- Name: orders; Type: TABLE; Schema: public; Owner: shop
--

CREATE TABLE public.orders (
    goods_id bigint NOT NULL,
    user_id character varying(99) NOT NULL
);


ALTER TABLE public.orders OWNER TO shop;

--
-- Name: labels id; Type: DEFAULT; Schema: public; Owner: shop
--

ALTER TABLE ONLY public.labels ALTER COLUMN id SET DEFAULT nextval('public.labels_id_seq'::regclass);


--
-- Data for Name: goods; Type: TABLE DATA; Schema: public; Owner: shop
--

COPY public.goods (id, stock) FROM stdin;
\.


--
-- Data for Name: labels; Type: TABLE DATA; Schema: public; Owner: shop
--

COPY public.labels (id, name) FROM stdin;
1	手机
\.


--
-- Data for Name: orders; Type: TABLE DATA; Schema: public; Owner: shop
--

COPY public.orders (goods_id, user_id) FROM stdin;
\.


--
-- Name: labels_id_seq; Type: SEQUENCE SET; Schema: public; Owner: shop
--

SELECT pg_catalog.setval('public.labels_id_seq', 1, true);


--
-- Name: goods goods_pkey; Type: CONSTRAINT; Schema: public; Owner: shop
--

ALTER TABLE ONLY public.goods
    ADD CONSTRAINT goods_pkey PRIMARY KEY (id);


--
-- Name: TABLE named; Type: ACL; Schema: public; Owner: shop
--

GRANT SELECT ON TABLE public.named TO "read-only";
GRANT SELECT ON TABLE public.named TO PUBLIC;


--
-- PostgreSQL database dump complete
--

\unrestrict CAffags9OUCnwLfM4S3PXS22sO1FNfw0BXJvy9y1yDh63uFUjCbe4p54muiG1As

