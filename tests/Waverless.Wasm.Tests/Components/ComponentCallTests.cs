using Waverless.Invocations;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Components;

public sealed class PooledCallTests() : ComponentCallTests(usesApi: false);

public sealed class ApiCallTests() : ComponentCallTests(usesApi: true);

/// <summary>Both ways of running a component give the same results and statuses.</summary>
public abstract class ComponentCallTests(bool usesApi)
{
    private const string GetBytes = "(call $bytes (i32.const 3) (i32.const 32))";
    private const string Exhaust =
        "(loop (br_if 0 (i32.ne (memory.grow (i32.const 16)) (i32.const -1)))) unreachable";

    [Fact]
    public async Task Handles_are_dropped_moved_or_disposed_exactly_once()
    {
        var guest = new TestComponent();

        var result = await guest.RunAsync(
            "(call $drop (call $make)) (call $merge (call $make) (call $make))",
            usesApi
        );

        Assert.Equal("done", result.Text);
        Assert.Equal(["dropped"], guest.Said);
        Assert.Equal(0, guest.OpenItems);
    }

    [Theory]
    [InlineData("unreachable")]
    [InlineData("(call $drop (i32.const 0))")]
    [InlineData("(call $drop (i32.const -1))")]
    [InlineData("(call $drop-other (call $make))")]
    [InlineData("(call $drop (local.tee $n (call $make))) (call $drop (local.get $n))")]
    [InlineData("(call $merge (local.tee $n (call $make)) (local.get $n))")]
    [InlineData(
        "(call $merge (call $make) (local.tee $n (call $make))) (call $drop (local.get $n))"
    )]
    [InlineData("(call $say (i32.const 8) (i32.const 5))")]
    [InlineData("(call $say (i32.const 65535) (i32.const 2))")]
    [InlineData("(call $say (i32.const -1) (i32.const -1))")]
    [InlineData("(call $lists (i32.const 34) (i32.const 1))")]
    [InlineData("(call $lists (i32.const 32) (i32.const 0x20000000))")]
    [InlineData("(call $bytes (i32.const 1) (i32.const 33))")]
    [InlineData("(call $bytes (i32.const 1) (i32.const 65532))")]
    [InlineData("(call $bytes (i32.const 70000) (i32.const 32))")]
    [InlineData("(return (i32.const 65532))")]
    public async Task An_invalid_handle_pointer_or_string_traps(string body)
    {
        var guest = new TestComponent();

        var result = await guest.RunAsync(body, usesApi);

        Assert.Equal((InvocationStatus.Trapped, 0), (result.Status, guest.OpenItems));
    }

    [Theory]
    [InlineData("(drop (call $run))", InvocationStatus.StackExhausted, "stack")]
    [InlineData(Exhaust, InvocationStatus.OutOfMemory, "limits: memory")]
    [InlineData(
        "(drop (memory.grow (i32.const 255))) unreachable",
        InvocationStatus.Trapped,
        "unreachable"
    )]
    [InlineData("(loop (drop (call $make)) (br 0))", InvocationStatus.Failed, "65535 handles")]
    [InlineData("(call $newer)", InvocationStatus.Failed, "test:abi/host@0.2.9#newer")]
    public async Task A_failure_has_its_status_and_reason(
        string body,
        InvocationStatus status,
        string reason
    )
    {
        var guest = new TestComponent();

        var result = await guest.RunAsync(body, usesApi);

        Assert.Equal((status, 0), (result.Status, guest.OpenItems));
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("(loop (br 0))", "")]
    [InlineData(GetBytes, "")]
    [InlineData("", "(start $spin) (func $spin (loop (br 0)))")]
    public async Task An_endless_loop_ends_at_the_deadline(string body, string fields)
    {
        var guest = new TestComponent { Realloc = "(loop (br 0)) unreachable", Fields = fields };

        var result = await guest.RunAsync(body, usesApi, timeout: TimeSpan.FromMilliseconds(30));

        Assert.Equal(InvocationStatus.TimedOut, result.Status);
    }

    [Theory]
    [InlineData("(elem (i32.const 1) $newer)", "")]
    [InlineData("(elem (table 0) (i32.const 1) funcref (ref.func $newer))", "")]
    [InlineData("(global funcref (ref.func $newer))", "(table.set (i32.const 1) (global.get 0))")]
    [InlineData("(export \"n\" (func $newer))", "(table.set (i32.const 1) (ref.func $newer))")]
    public async Task An_indirect_call_of_a_missing_function_names_the_function(
        string fields,
        string body
    )
    {
        var guest = new TestComponent { Fields = fields };

        var result = await guest.RunAsync($"{body} (call_indirect (i32.const 1))", usesApi);

        Assert.Contains("#newer", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("(throw 0)", "")]
    [InlineData("", "(throw 0)")]
    public async Task An_uncaught_exception_traps(string body, string postReturn)
    {
        var guest = new TestComponent { Fields = "(tag)", PostReturn = postReturn };

        Assert.Equal(InvocationStatus.Trapped, (await guest.RunAsync(body, usesApi)).Status);
    }

    [Fact]
    public async Task A_stack_trace_has_the_name_or_original_index_of_each_function()
    {
        var guest = new TestComponent { Fields = "(func unreachable)" };

        var result = await guest.RunAsync("(call 8)", usesApi);

        Assert.Matches(@"function 8\b.*\n.*!run", result.StackTrace);
    }

    [Fact]
    public async Task A_command_copies_a_file_to_its_output_within_its_permit()
    {
        var run = $"""
            (global.set $out (call $stdout))
            (call $splice (global.get $out) (call $stream (call $open-a)) (i64.const 99) (i32.const 16))
            (call $permit (global.get $out) (i32.const 16))
            (return (i32.ne (i32.load (i32.const 24)) (i32.const {(usesApi ? 64 << 10 : 1 << 20)})))
            """;
        var files = Directory.CreateTempSubdirectory();
        try
        {
            await File.WriteAllTextAsync(
                Path.Combine(files.FullName, "a"),
                "content",
                TestContext.Current.CancellationToken
            );
            await using var app = await WasmApp.LoadManifestAsync(
                SystemComponent.Build("", run),
                "fns: {f: }",
                new() { ForcesComponentApi = usesApi },
                filesFolder: files.FullName
            );

            Assert.Equal("content", (await app.InvokeAsync("f")).Text);
        }
        finally
        {
            files.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task An_allocator_can_grow_the_memory()
    {
        var guest = new TestComponent
        {
            Realloc = "(i32.shl (memory.grow (i32.const 1)) (i32.const 16))",
        };

        Assert.Equal(
            "xxx",
            (await guest.RunAsync($"{GetBytes} (return (i32.const 32))", usesApi)).Text
        );
    }

    [Theory]
    [InlineData("(call_indirect (result i32) (i32.const 0))", "", InvocationStatus.Trapped)]
    [InlineData(Exhaust, "", InvocationStatus.OutOfMemory)]
    [InlineData("(i32.const 64)", "(drop (call $make))", InvocationStatus.Trapped)]
    [InlineData("(i32.const 64)", "unreachable", InvocationStatus.Trapped)]
    public async Task A_trap_or_host_call_in_realloc_or_post_return_fails(
        string realloc,
        string postReturn,
        InvocationStatus status
    )
    {
        var guest = new TestComponent { Realloc = realloc, PostReturn = postReturn };

        Assert.Equal(status, (await guest.RunAsync(GetBytes, usesApi)).Status);
    }

    [Theory]
    [InlineData(100, 8 << 20)]
    [InlineData(ValueArena.ValuesMax + 1, 0)]
    public async Task Overlapping_or_countless_lists_cannot_fill_the_memory_of_the_host(
        int count,
        int bytes
    )
    {
        var body = $"""
            (drop (memory.grow (i32.const 200)))
            (loop (i32.store offset=36 (local.get $n) (i32.const {bytes}))
              (br_if 0 (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 8))) (i32.const 800))))
            (call $lists (i32.const 32) (i32.const {count}))
            """;

        var result = await new TestComponent().RunAsync(body, usesApi);

        Assert.Contains("pass the data in parts", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_functions_and_segments_run_in_the_order_of_instantiation()
    {
        var guest = new TestComponent
        {
            Parts = """
                (core module $library
                  (import "libc" "memory" (memory 1))
                  (import "libc" "table" (table 1 funcref))
                  (import "libc" "base" (global $base i32))
                  (data (global.get $base) "a")
                  (start $start)
                  (func $start
                    (i32.store8 (i32.const 201) (i32.load8_u (i32.const 200)))
                    (i32.store8 (i32.const 202)
                      (i32.add (i32.const 48) (ref.is_null (table.get (i32.const 0)))))))
                (core instance $part (instantiate $library (with "libc" (instance $libc))))
                """,
            Fields = """(data (i32.const 200) "b")""",
        };

        await guest.RunAsync(
            "(call $say (i32.const 200) (i32.const 3))"
                + "(call $drop (call_indirect (result i32) (i32.const 0)))",
            usesApi
        );

        Assert.Equal(["ba1", "dropped"], guest.Said);
    }

    [Fact]
    public async Task Instances_of_one_module_have_their_own_globals_tables_and_tags()
    {
        var guest = new TestComponent
        {
            Parts = """
                (core module $counter
                  (global $count (mut i32) (i32.const 48))
                  (tag $tag (param i32))
                  (table 1 funcref)
                  (func $throw (export "throw") (throw $tag (i32.add (global.get $count) (i32.const 1))))
                  (func (export "next") (result i32)
                    (table.set (i32.const 0) (ref.func $throw))
                    (global.set $count (block (result i32)
                      (try_table (catch $tag 0) (call_indirect (i32.const 0))) unreachable))
                    (global.get $count) (block (param i32) (result i32))))
                (core instance $a (instantiate $counter))
                (core instance $b (instantiate $counter))
                (core instance $part (export "a" (func $a "next")) (export "b" (func $b "next")))
                """,
            Fields = """
                (import "part" "a" (func $a (result i32))) (import "part" "b" (func $b (result i32)))
                """,
        };
        var body = "aaba".Select(
            (name, index) => $"(i32.store8 (i32.const {8 + index}) (call ${name}))"
        );

        Assert.Equal("1213", (await guest.RunAsync(string.Concat(body), usesApi)).Text);
    }
}
