//! Greets the caller and stores the latest name in a key. app.yaml defines the triggers.

mod waverless;

#[no_mangle]
pub extern "C" fn hello(payload: *const u8, len: usize) {
    let name = match waverless::payload(payload, len) {
        b"" => b"world",
        name => name,
    };
    waverless::set("greeting_last", name);
    waverless::answer(&[b"hello ", name].concat());
}
