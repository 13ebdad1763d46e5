using Waverless.Wasm.Support;

namespace Waverless.Wasm.Components;

/// <summary>Builds a command component that imports files, streams and sockets.</summary>
internal static class SystemComponent
{
    private static readonly (
        string Name,
        string Instance,
        string Export,
        string Type
    )[] Functions =
    [
        ("stdout", "stdout", "get-stdout", "(result i32)"),
        ("subscribe", "io", "[method]output-stream.subscribe", "(param i32) (result i32)"),
        ("permit", "io", "[method]output-stream.check-write", "(param i32 i32)"),
        ("block", "poll", "[method]pollable.block", "(param i32)"),
        ("skip", "io", "[method]input-stream.skip", "(param i32 i64 i32)"),
        ("splice", "io", "[method]output-stream.splice", "(param i32 i32 i64 i32)"),
        ("roots", "preopens", "get-directories", "(param i32)"),
        ("open", "files", "[method]descriptor.open-at", "(param i32 i32 i32 i32 i32 i32 i32)"),
        ("read", "files", "[method]descriptor.read-via-stream", "(param i32 i64 i32)"),
        ("socket", "create", "create-tcp-socket", "(param i32 i32)"),
    ];

    private static readonly string Imports = $"""
        (import "wasi:io/error@0.2.0" (instance $errors (export "error" (type (sub resource)))))
        (alias export $errors "error" (type $error))
        (import "wasi:io/poll@0.2.0" (instance $poll (export "pollable" (type $p (sub resource)))
          (export "[method]pollable.block" (func (param "self" (borrow $p))))))
        (alias export $poll "pollable" (type $pollable))
        (import "wasi:io/streams@0.2.0" (instance $io
          (export "input-stream" (type $i (sub resource))) (export "output-stream" (type $o (sub resource)))
          (type $v (variant (case "last-operation-failed" (own $error)) (case "closed")))
          (export "stream-error" (type $e (eq $v)))
          (export "[method]output-stream.subscribe"
            (func (param "self" (borrow $o)) (result (own $pollable))))
          (export "[method]output-stream.check-write"
            (func (param "self" (borrow $o)) (result (result u64 (error $e)))))
          (export "[method]input-stream.skip"
            (func (param "self" (borrow $i)) (param "len" u64) (result (result u64 (error $e)))))
          (export "[method]output-stream.splice" (func (param "self" (borrow $o)) (param "src" (borrow $i))
            (param "len" u64) (result (result u64 (error $e)))))))
        (alias export $io "input-stream" (type $input)) (alias export $io "output-stream" (type $output))
        (import "wasi:cli/stdout@0.2.0" (instance $stdout
          (export "get-stdout" (func (result (own $output))))))
        (import "wasi:filesystem/types@0.2.0" (instance $files (export "descriptor" (type $d (sub resource)))
          {Declare("enum", "error-code")} {Declare("flags", "path-flags")}
          {Declare("flags", "open-flags")} {Declare("flags", "descriptor-flags")}
          (export "[method]descriptor.open-at" (func (param "self" (borrow $d)) (param "a" $path-flags)
            (param "b" string) (param "c" $open-flags) (param "d" $descriptor-flags)
            (result (result (own $d) (error $error-code)))))
          (export "[method]descriptor.read-via-stream" (func (param "self" (borrow $d)) (param "offset" u64)
            (result (result (own $input) (error $error-code)))))))
        (alias export $files "descriptor" (type $descriptor))
        (import "wasi:filesystem/preopens@0.2.0" (instance $preopens
          (export "get-directories" (func (result (list (tuple (own $descriptor) string)))))))
        (import "wasi:sockets/tcp@0.2.0" (instance $tcp (export "tcp-socket" (type (sub resource)))))
        (alias export $tcp "tcp-socket" (type $socket))
        (import "wasi:sockets/tcp-create-socket@0.2.0" (instance $create
          {Declare("enum", "error-code", "sockets/network")}
          (type $f (enum "ipv4" "ipv6")) (export "ip-address-family" (type $family (eq $f)))
          (export "create-tcp-socket"
            (func (param "family" $family) (result (result (own $socket) (error $error-code)))))))
        """;

    internal static byte[] Build(string start, string run, string fields = "")
    {
        var lowered = Functions.Select(f =>
            $"""(core func ${f.Name} (canon lower (func ${f.Instance} "{f.Export}")"""
            + " (memory $memory) (realloc $realloc)))"
        );
        var imports = Functions.Select(f =>
            $"""(import "host" "{f.Name}" (func ${f.Name} {f.Type}))"""
        );
        var exports = Functions.Select(f => $"""(export "{f.Name}" (func ${f.Name}))""");
        return Wat.Assemble(
            $"""
            (component {Imports} {TestComponent.Libc(TestComponent.Allocate)} {string.Concat(
                lowered
            )}
              (core module $main (import "libc" "memory" (memory 1)) {string.Concat(
                imports
            )} {fields}
                (global $out (mut i32) (i32.const 0)) (global $ready (mut i32) (i32.const 0))
                (global $in (mut i32) (i32.const 0)) (global $file (mut i32) (i32.const 0))
                (data (i32.const 0) "a")
                (func $open-a (result i32)
                  (call $roots (i32.const 16))
                  (call $open (i32.load (i32.load (i32.const 16))) (i32.const 0) (i32.const 0) (i32.const 1)
                    (i32.const 0) (i32.const 1) (i32.const 16))
                  (i32.load (i32.const 20)))
                (func $stream (param i32) (result i32)
                  (call $read (local.get 0) (i64.const 0) (i32.const 16)) (i32.load (i32.const 20)))
                (func $start {start}) (start $start)
                (func (export "run") (result i32) {run} (i32.const 0)))
              (core instance $main (instantiate $main
                (with "libc" (instance $libc)) (with "host" (instance {string.Concat(exports)}))))
              (func $run (result (result)) (canon lift (core func $main "run")))
              (instance $command (export "run" (func $run)))
              (export "wasi:cli/run@0.2.0" (instance $command)))
            """
        );
    }

    private static string Declare(string kind, string type, string from = "filesystem/types")
    {
        var names = string.Join(
            "\" \"",
            HostWorld.Interfaces[$"wasi:{from}"].FindType(type)!.Names
        );
        return $"""(type ${type}0 ({kind} "{names}")) (export "{type}" (type ${type} (eq ${type}0)))""";
    }
}
