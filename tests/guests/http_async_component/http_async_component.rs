//! The greeting of `http_component` for WASI 0.3, with the same work for each request.
#![no_std]

use core::arch::wasm32::unreachable;

/// A result that does not fit a number. The lowest byte is the case of a `result` or an `option`.
#[repr(C, align(8))]
struct Returned([u32; 12]);

#[link(wasm_import_module = "wasi:http/types@0.3.0")]
extern "C" {
    #[link_name = "[method]request.get-path-with-query"]
    fn request_path(request: u32, out: &mut Returned);
    #[link_name = "[static]fields.from-list"]
    fn fields_from_list(entries: &[usize; 4], count: usize, out: &mut Returned);
    #[link_name = "[static]response.new"]
    fn response_new(headers: u32, has_body: u32, body: u32, trailers: u32, out: &mut Returned);
    #[link_name = "[stream-new-0][static]response.new"]
    fn body_new() -> u64;
    #[link_name = "[async-lower][stream-write-0][static]response.new"]
    fn body_write(body: u32, bytes: *const u8, length: usize) -> u32;
    #[link_name = "[stream-drop-writable-0][static]response.new"]
    fn body_close(body: u32);
    #[link_name = "[future-new-1][static]response.new"]
    fn trailers_new() -> u64;
    #[link_name = "[async-lower][future-write-1][static]response.new"]
    fn trailers_write(trailers: u32, value: &Returned) -> u32;
}

#[link(wasm_import_module = "[export]wasi:http/handler@0.3.0")]
extern "C" {
    #[link_name = "[task-return]handle"]
    fn respond(is_error: u32, response: u32, _: u32, _: u64, _: u32, _: u32, _: u32, _: u32);
}

const EXIT: u32 = 0;
static mut SMALL: [u8; 256] = [0; 256];

#[no_mangle]
unsafe extern "C" fn cabi_realloc(_old: usize, _old_size: usize, _align: usize, size: usize) -> usize {
    assert!(size <= 256);
    &raw mut SMALL as usize
}

/// The node reads as soon as it has the response, so no write has to wait.
#[export_name = "[async-lift]wasi:http/handler@0.3.0#handle"]
unsafe extern "C" fn handle(request: u32) -> u32 {
    let out = &mut Returned([0; 12]);
    request_path(request, out);
    let (name, value) = ("content-type", "text/plain");
    fields_from_list(&[name.as_ptr() as usize, name.len(), value.as_ptr() as usize, value.len()], 1, out);
    assert!(out.0[0] as u8 == 0);
    let (body, trailers) = (body_new(), trailers_new());
    response_new(out.0[1], 1, body as u32, trailers as u32, out);
    respond(0, out.0[0], 0, 0, 0, 0, 0, 0);
    assert!(body_write((body >> 32) as u32, b"hello".as_ptr(), 5) == 5 << 4);
    body_close((body >> 32) as u32);
    assert!(trailers_write((trailers >> 32) as u32, &Returned([0; 12])) == 0);
    EXIT
}

#[export_name = "[callback][async-lift]wasi:http/handler@0.3.0#handle"]
extern "C" fn resume(_event: u32, _handle: u32, _payload: u32) -> u32 {
    unreachable()
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    unreachable()
}
