CREATE TABLE IF NOT EXISTS charges (
    id serial PRIMARY KEY,
    order_id text NOT NULL,
    cents integer NOT NULL
);
