//! A small `wasi:http` component. `/echo` streams the request body back, and other paths greet.
#![no_std]

use core::arch::wasm32::{memory_grow, unreachable};

/// Receives a result that does not fit a number. The lowest byte is the case of a `result` or an `option`.
#[repr(C, align(8))]
struct Returned([u32; 12]);

impl Returned {
    fn case(&self) -> u8 {
        self.0[0] as u8
    }

    fn ok(&self) -> u32 {
        assert!(self.case() == 0);
        self.0[1]
    }
}

#[link(wasm_import_module = "wasi:http/types@0.2.12")]
extern "C" {
    #[link_name = "[method]incoming-request.path-with-query"]
    fn request_path(request: u32, out: &mut Returned);
    #[link_name = "[method]incoming-request.consume"]
    fn request_consume(request: u32, out: &mut Returned);
    #[link_name = "[method]incoming-body.stream"]
    fn body_stream(body: u32, out: &mut Returned);
    #[link_name = "[static]fields.from-list"]
    fn fields_from_list(entries: &[usize; 4], count: usize, out: &mut Returned);
    #[link_name = "[constructor]outgoing-response"]
    fn response_new(headers: u32) -> u32;
    #[link_name = "[method]outgoing-response.body"]
    fn response_body(response: u32, out: &mut Returned);
    #[link_name = "[static]response-outparam.set"]
    fn respond(outparam: u32, is_error: u32, response: u32, _: u32, _: u64, _: u32, _: u32, _: u32, _: u32);
    #[link_name = "[method]outgoing-body.write"]
    fn body_write(body: u32, out: &mut Returned);
    #[link_name = "[static]outgoing-body.finish"]
    fn body_finish(body: u32, has_trailers: u32, trailers: u32, out: &mut Returned);
}

#[link(wasm_import_module = "wasi:io/streams@0.2.12")]
extern "C" {
    #[link_name = "[method]input-stream.blocking-read"]
    fn read(stream: u32, length: u64, out: &mut Returned);
    #[link_name = "[method]output-stream.check-write"]
    fn check_write(stream: u32, out: &mut Returned);
    #[link_name = "[method]output-stream.write"]
    fn write(stream: u32, bytes: u32, length: u32, out: &mut Returned);
    #[link_name = "[method]output-stream.blocking-flush"]
    fn flush(stream: u32, out: &mut Returned);
    #[link_name = "[method]output-stream.blocking-write-and-flush"]
    fn write_and_flush(stream: u32, bytes: *const u8, length: usize, out: &mut Returned);
    #[link_name = "[resource-drop]output-stream"]
    fn output_drop(stream: u32);
}

const PAGE: usize = 65_536;
static mut SMALL: [u8; 256] = [0; 256];
static mut LARGE: usize = 0;

/// Only one returned list is in use at a time, so each one replaces the previous one.
#[no_mangle]
unsafe extern "C" fn cabi_realloc(_old: usize, _old_size: usize, _align: usize, size: usize) -> usize {
    assert!(size <= PAGE);
    if size <= 256 {
        return &raw mut SMALL as usize;
    }
    if LARGE == 0 {
        LARGE = memory_grow(0, 1) * PAGE;
    }
    LARGE
}

#[export_name = "wasi:http/incoming-handler@0.2.12#handle"]
unsafe extern "C" fn handle(request: u32, outparam: u32) {
    let out = &mut Returned([0; 12]);
    request_path(request, out);
    let is_echo = core::slice::from_raw_parts(out.0[1] as *const u8, out.0[2] as usize) == b"/echo";
    let (name, value) = ("content-type", if is_echo { "application/octet-stream" } else { "text/plain" });
    fields_from_list(&[name.as_ptr() as usize, name.len(), value.as_ptr() as usize, value.len()], 1, out);
    let response = response_new(out.ok());
    response_body(response, out);
    let body = out.ok();
    respond(outparam, 0, response, 0, 0, 0, 0, 0, 0);
    body_write(body, out);
    let output = out.ok();
    if is_echo {
        echo(request, output, out);
    } else {
        write_and_flush(output, b"hello".as_ptr(), 5, out);
        out.ok();
    }
    output_drop(output);
    body_finish(body, 0, 0, out);
    out.ok();
}

unsafe fn echo(request: u32, output: u32, out: &mut Returned) {
    request_consume(request, out);
    body_stream(out.ok(), out);
    let input = out.ok();
    loop {
        check_write(output, out);
        out.ok();
        read(input, out.0[2].min(PAGE as u32).into(), out);
        if out.case() != 0 {
            let is_closed = out.0[1] as u8 == 1;
            return assert!(is_closed);
        }
        write(output, out.0[1], out.0[2], out);
        out.ok();
        flush(output, out);
    }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    unreachable()
}
