//! Properties of Zab (Junqueira, Reed and Serafini, DSN 2011).

mod primary_order;

pub use primary_order::PrimaryOrder;
