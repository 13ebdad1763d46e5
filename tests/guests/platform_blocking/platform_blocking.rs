//! A component of WASI 0.2. Its input is `TARGET:PAYLOAD`, and it returns the result of that call.
#![no_std]

#[link(wasm_import_module = "waverless:platform/calls@1.0.0")]
extern "C" {
    fn call(
        _: *const u8, _: usize, _: *const u8, _: usize,
        _: u32, _: u32, _: u32, _: u32, _: u32, _: u32, _: u32,
        result: *mut [u64; 5],
    );
}

static mut RESULT: [u64; 5] = [0; 5];
static mut HEAP: [u64; 1024] = [0; 1024];
static mut USED: usize = 0;

// The result of `call` begins like that of `handle`.
#[export_name = "waverless:platform/handler@1.0.0#handle"]
unsafe extern "C" fn handle(arguments: &[usize; 4]) -> *mut [u64; 5] {
    let input = core::slice::from_raw_parts(arguments[2] as *const u8, arguments[3]);
    let mut parts = input.splitn(2, |byte| *byte == b':');
    let (target, payload) = (parts.next().unwrap(), parts.next().unwrap_or(b""));
    let result = &raw mut RESULT;
    call(target.as_ptr(), target.len(), payload.as_ptr(), payload.len(), 0, 0, 0, 0, 0, 0, 0, result);
    result
}

#[no_mangle]
unsafe extern "C" fn cabi_realloc(_old: usize, _old_size: usize, _align: usize, size: usize) -> *mut u64 {
    let start = USED;
    USED += size / 8 + 1;
    &raw mut HEAP[start]
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    core::arch::wasm32::unreachable()
}
