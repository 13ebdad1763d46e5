//! Functions on the `waverless` import module. Each one checks its results and responds with "hello".
#![no_std]

#[link(wasm_import_module = "waverless")]
extern "C" {
    fn field_get(subject: i32, tag: i32, out: *mut u8, capacity: usize) -> i32;
    fn response_start(status: i32, headers: *const u8, length: usize) -> i32;
    fn stream_read(stream: i32, out: *mut u8, capacity: usize) -> i32;
    fn stream_write(stream: i32, bytes: *const u8, length: usize) -> i32;
    fn kv_get(key: *const u8, length: usize, out: *mut u8, capacity: usize, meta: usize) -> i32;
    fn call(name: *const u8, length: usize, _: u32, _: u32, _: u32, _: u32, out: *mut u8, capacity: usize)
        -> i32;
}

const INPUT: i32 = 1;
const OUTPUT: i32 = 2;
const SUBPATH: i32 = 50;

/// Does the work of tests/guests/http_component: reads the path, sets a header and writes the body.
#[no_mangle]
unsafe extern "C" fn web() {
    let mut path = [0; 64];
    let length = field_get(0, SUBPATH, path.as_mut_ptr(), path.len());
    assert!(&path[..length.max(0) as usize] != b"/echo");
    let headers = b"\x24\0\0\0\x0c\0\0\0content-type\x02\0\0\0\x0a\0\0\0text/plain";
    assert!(response_start(200, headers.as_ptr(), headers.len()) == 0);
    callee();
}

/// Reads the keys from `value_00` on. Each value is its key's number, 100 times.
#[no_mangle]
unsafe extern "C" fn read() {
    let (mut key, mut value) = (*b"value_00", [0; 100]);
    for number in 0..count() {
        (key[6], key[7]) = (b'0' + number / 10, b'0' + number % 10);
        let length = kv_get(key.as_ptr(), key.len(), value.as_mut_ptr(), value.len(), 0);
        assert!(length == 100 && value[0] == number && value[99] == number);
    }
    callee();
}

#[no_mangle]
unsafe extern "C" fn caller() {
    let name = "rust_module/callee";
    for _ in 0..count() {
        let mut response = [0; 5];
        let length = call(name.as_ptr(), name.len(), 0, 0, 0, 0, response.as_mut_ptr(), response.len());
        assert!(length == 5 && &response == b"hello");
    }
    callee();
}

#[no_mangle]
unsafe extern "C" fn callee() {
    assert!(stream_write(OUTPUT, b"hello".as_ptr(), 5) == 0);
}

/// Returns the payload, which is one byte.
unsafe fn count() -> u8 {
    let mut count = 0;
    assert!(stream_read(INPUT, &mut count, 1) == 1);
    count
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    core::arch::wasm32::unreachable()
}
