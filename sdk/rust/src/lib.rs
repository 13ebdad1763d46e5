//! Waverless functions in Rust, for `wasm32-unknown-unknown` and `wasm32-wasip1`.
//!
//! ```no_run
//! waverless::export!(hello);
//!
//! fn hello() -> waverless::Result<String> {
//!     let name = waverless::request::text()?;
//!     waverless::set("greeting_last", &name)?;
//!     Ok(format!("hello {name}"))
//! }
//! ```
//!
//! A function is a transaction. An error or a panic discards its writes and messages.
#![warn(missing_docs)]

#[macro_use]
mod batch;
mod abi;
mod blobs;
mod calls;
mod entry_point;
mod error;
mod events;
pub mod http;
pub mod invocation;
mod keys;
mod messages;
pub mod raw;
pub mod request;
pub mod response;
mod status;
mod system;
mod timers;
mod workflows;

pub use batch::*;
pub use blobs::*;
pub use calls::*;
pub use entry_point::*;
pub use error::*;
pub use events::*;
pub use keys::*;
pub use messages::*;
pub use status::Status;
pub use system::*;
pub use timers::*;
pub use workflows::*;
