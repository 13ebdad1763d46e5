//! Runs the commands of its input, which are separated by spaces, and responds with their results.
//! An input that begins with `e_` is a key whose value has the commands.
//!
//! - `call:TARGET:PAYLOAD`, `get:KEY`, `many:KEY:KEY`, `scan:PREFIX` and `sleep:MS` start a subtask.
//! - `invoke:TARGET:PAYLOAD`, `read:KEY`, `lock:KEY` and `set:KEY:VALUE` are synchronous.
//! - `flood:COUNT:BYTES:TARGET` starts many calls. `recurse` calls `run` with the same input.
//! - `wait` waits for all subtasks, as the end of the input does. `cancel` cancels the latest one.
//! - `return` responds at once. `respond` does too, and continues until `exit`.
//! - `fail` fails. `pass` fails with the first error.
//!
//! The result of an error is `!CODE`.
#![allow(static_mut_refs)]

/// The memory for any result of an import, as 32-bit words.
type Words = [usize; 16];

#[repr(align(8))]
struct Area(Words);

macro_rules! import {
    ($($module:literal $name:literal $function:ident($($kind:ty),*) $(-> $result:ty)?;)*) => {$(
        #[link(wasm_import_module = $module)]
        extern "C" {
            #[link_name = $name]
            fn $function($(_: $kind),*) $(-> $result)?;
        }
    )*};
}

import! {
    "waverless:platform-async/calls@1.0.0" "[async-lower]call" start_call(*const Words, usize) -> u32;
    "waverless:platform-async/store@1.0.0" "[async-lower]get" start_get(usize, usize, usize) -> u32;
    "waverless:platform-async/store@1.0.0" "[async-lower]get-many" start_many(usize, usize, usize) -> u32;
    "waverless:platform-async/store@1.0.0" "[async-lower]scan" start_scan(*const Words, usize) -> u32;
    "wasi:clocks/monotonic-clock@0.3.0" "[async-lower]wait-for" start_sleep(u64) -> u32;
    "waverless:platform/calls@1.0.0" "call"
        call(usize, usize, usize, usize, u32, u32, u32, u32, u32, u32, u32, usize);
    "waverless:platform/store@1.0.0" "get" get(usize, usize, usize);
    "waverless:platform/store@1.0.0" "acquire" acquire(usize, usize, u32, usize);
    "waverless:platform/store@1.0.0" "set" set(usize, usize, usize, usize, u32, u32, u64, u32, u32, usize);
    "[export]waverless:platform-async/async-handler@1.0.0" "[task-return]handle"
        task_return(u32, usize, usize, usize, usize, u64);
    "$root" "[waitable-set-new]" new_set() -> u32;
    "$root" "[waitable-join]" join(u32, u32);
    "$root" "[subtask-cancel]" cancel(u32) -> u32;
    "$root" "[subtask-drop]" drop_subtask(u32);
}

const RETURNED: u32 = 2;
const EXIT: u32 = 0;
const WAIT: u32 = 2;
const FAILED: usize = 9;

struct Task {
    input: &'static str,
    commands: Vec<&'static str>,
    results: Vec<(&'static str, &'static Words)>,
    running: Vec<u32>,
    set: u32,
}

static mut TASK: Option<Task> = None;

fn at(text: &str) -> usize {
    text.as_ptr() as usize
}

fn new_area() -> &'static mut Words {
    &mut Box::leak(Box::new(Area([0; 16]))).0
}

unsafe fn text(words: &[usize]) -> &'static str {
    std::str::from_utf8_unchecked(std::slice::from_raw_parts(words[0] as *const u8, words[1]))
}

/// Joins a text of each element of a list.
unsafe fn each(list: &[usize], size: usize, show: impl Fn(&[usize]) -> &'static str) -> String {
    let words = std::slice::from_raw_parts(list[0] as *const usize, list[1] * size);
    words.chunks(size).map(show).collect::<Vec<_>>().join("+")
}

unsafe fn value(option: &[usize]) -> &'static str {
    if option[0] as u8 == 0 { "none" } else { text(&option[4..]) }
}

unsafe fn show(command: &str, result: &Words) -> Option<String> {
    if result[0] as u8 == 1 {
        return Some(format!("!{}", result[2] as u8));
    }
    match command {
        "call" | "invoke" | "recurse" if result[2] != 0 => Some(text(&result[2..]).into()),
        "get" | "read" => Some(value(&result[2..]).into()),
        "many" => Some(each(&result[2..], 12, |option| value(option))),
        "scan" => Some(each(&result[2..], 10, |entry| text(&entry[2..]))),
        _ => None,
    }
}

impl Task {
    unsafe fn area(&mut self, command: &'static str) -> usize {
        let area = new_area();
        let address = area.as_mut_ptr() as usize;
        self.results.push((command, area));
        address
    }

    unsafe fn track(&mut self, status: u32) {
        if status & 15 != RETURNED {
            join(status >> 4, self.set);
            self.running.push(status >> 4);
        }
    }

    unsafe fn call(&mut self, command: &'static str, target: &str, payload: &str) {
        let arguments = new_area();
        arguments[..4].copy_from_slice(&[at(target), target.len(), at(payload), payload.len()]);
        let status = start_call(arguments, self.area(command));
        self.track(status);
    }

    unsafe fn start(&mut self, command: &'static str, rest: &'static str) {
        let (first, second) = rest.split_once(':').unwrap_or((rest, ""));
        let (key, length) = (at(first), first.len());
        let arguments = new_area();
        let status = match command {
            "call" => return self.call(command, first, second),
            "recurse" => return self.call(command, "run", self.input),
            "flood" => {
                let (bytes, target) = second.split_once(':').unwrap();
                let payload = "x".repeat(bytes.parse().unwrap());
                return (0..first.parse().unwrap()).for_each(|_: u32| self.call(command, target, &payload));
            }
            "get" => start_get(key, length, self.area(command)),
            "many" => {
                arguments[..4].copy_from_slice(&[key, length, at(second), second.len()]);
                start_many(arguments.as_ptr() as usize, 2, self.area(command))
            }
            "scan" => {
                arguments[..3].copy_from_slice(&[1, key, length]);
                start_scan(arguments, self.area(command))
            }
            "sleep" => start_sleep(first.parse::<u64>().unwrap() * 1_000_000),
            "invoke" => {
                return call(key, length, at(second), second.len(), 0, 0, 0, 0, 0, 0, 0, self.area(command));
            }
            "read" => return get(key, length, self.area(command)),
            "lock" => return acquire(key, length, 0, self.area(command)),
            "set" => return set(key, length, at(second), second.len(), 0, 0, 0, 0, 0, self.area(command)),
            "cancel" => {
                let subtask = self.running.pop().unwrap();
                join(subtask, 0);
                cancel(subtask);
                return drop_subtask(subtask);
            }
            _ => panic!(),
        };
        self.track(status);
    }

    unsafe fn run(&mut self) -> u32 {
        loop {
            let next = self.commands.last().copied();
            if matches!(next, None | Some("wait" | "pass")) && !self.running.is_empty() {
                return WAIT | self.set << 4;
            }
            self.commands.pop();
            let next = next.unwrap_or("return");
            match next.split_once(':').unwrap_or((next, "")) {
                ("wait" | "", _) => continue,
                ("return", _) => {
                    let shown = self.results.iter().filter_map(|(command, result)| show(command, result));
                    let response = shown.collect::<Vec<_>>().join(",");
                    task_return(0, at(&response), response.len(), 0, 0, 0);
                }
                ("respond", _) => {
                    task_return(0, 0, 0, 0, 0, 0);
                    continue;
                }
                ("exit", _) => {}
                ("fail", _) => task_return(1, FAILED, at(self.input), self.input.len(), 0, 0),
                ("pass", _) => {
                    let (_, error) = self.results.iter().find(|(_, result)| result[0] as u8 == 1).unwrap();
                    task_return(1, error[2] & 255, error[3], error[4], error[6] & 1, error[8] as u64);
                }
                (command, rest) => {
                    self.start(command, rest);
                    continue;
                }
            }
            return EXIT;
        }
    }
}

#[export_name = "[async-lift]waverless:platform-async/async-handler@1.0.0#handle"]
unsafe extern "C" fn handle(arguments: &Words) -> u32 {
    let mut input = text(&arguments[2..]);
    if input.starts_with("e_") {
        let entry = new_area();
        get(at(input), input.len(), entry.as_mut_ptr() as usize);
        input = value(&entry[2..]);
    }
    let commands = input.rsplit(' ').collect();
    TASK.insert(Task { input, commands, results: vec![], running: vec![], set: new_set() }).run()
}

#[export_name = "[callback][async-lift]waverless:platform-async/async-handler@1.0.0#handle"]
unsafe extern "C" fn resume(_event: u32, subtask: u32, state: u32) -> u32 {
    let task = TASK.as_mut().unwrap();
    if state == RETURNED {
        task.running.retain(|running| *running != subtask);
        drop_subtask(subtask);
    }
    task.run()
}

#[no_mangle]
unsafe extern "C" fn cabi_realloc(_old: usize, _old_size: usize, _align: usize, size: usize) -> *mut u64 {
    vec![0u64; size / 8 + 1].leak().as_mut_ptr()
}
