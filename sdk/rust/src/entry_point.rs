use crate::{fail, response, Error, Result};

/// Exports functions under their names in the manifest: `export!(order, cancel);`.
///
/// Each function has no parameters, and returns a type that implements [`Respond`].
#[macro_export]
macro_rules! export {
    ($($name:ident),+ $(,)?) => {$(
        const _: () = {
            #[export_name = stringify!($name)]
            extern "C" fn __waverless_export() {
                $crate::run($name)
            }
        };
    )+};
}

/// Runs a function, and sends its result as the response or the failure. A WASI command calls this
/// from `main`.
pub fn run<R: Respond>(function: impl FnOnce() -> R) {
    if !cfg!(all(feature = "initialize", target_os = "unknown")) {
        report_panics();
    }
    if let Err(error) = function().respond() {
        fail(error)
    }
}

fn report_panics() {
    std::panic::set_hook(Box::new(|panic| fail(Error::failed(panic))));
}

// This target has no standard error. Without the hook, the panic of a function that does not use
// `export!` would lose its text.
#[cfg(all(feature = "initialize", target_os = "unknown"))]
#[no_mangle]
extern "C" fn _initialize() {
    report_panics();
}

/// A value that a function can return.
pub trait Respond {
    /// Appends the value to the response.
    fn respond(self) -> Result;
}

impl Respond for () {
    fn respond(self) -> Result {
        Ok(())
    }
}

impl<T: Respond, E: Into<Error>> Respond for Result<T, E> {
    fn respond(self) -> Result {
        self.map_err(Into::into)?.respond()
    }
}

macro_rules! respond_with_bytes {
    ($($body:ty),*) => {$(
        impl Respond for $body {
            fn respond(self) -> Result {
                response::write(self)
            }
        }
    )*};
}

respond_with_bytes!(String, &str, Vec<u8>, &[u8]);
