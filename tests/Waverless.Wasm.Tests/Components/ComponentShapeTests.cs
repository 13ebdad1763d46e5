using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Components.Api;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Components;

/// <summary>Components that cannot become one module run through the component API.</summary>
public sealed class ComponentShapeTests
{
    [Fact]
    public async Task Strings_in_utf16_reach_the_host()
    {
        var guest = new TestComponent
        {
            StringEncoding = "utf16",
            Fields = """(data (i32.const 32) "\e4\00\ac\20")""",
        };

        await guest.RunAsync(
            "(call $say (i32.const 32) (i32.const 2))",
            usesApi: false,
            needsApi: true
        );

        Assert.Equal(["ä€"], guest.Said);
    }

    [Theory]
    [InlineData("", 254, InvocationStatus.Completed)]
    [InlineData("", 255, InvocationStatus.OutOfMemory)]
    [InlineData("(drop (memory.grow (i32.const 127)))", 127, InvocationStatus.Completed)]
    [InlineData("(drop (memory.grow (i32.const 128)))", 127, InvocationStatus.OutOfMemory)]
    public async Task Composed_components_share_the_memory_limit(
        string inner,
        int pages,
        InvocationStatus status
    )
    {
        var guest = new TestComponent
        {
            Parts = $"""
                (component $inner
                  (core module $m (memory (export "memory") 1)
                    (data (i32.const 0) "\08\00\00\00\05\00\00\00inner")
                    (func (export "name") (result i32) {inner} (i32.const 0)))
                  (core instance $i (instantiate $m))
                  (alias core export $i "memory" (core memory $own))
                  (func (export "name") (result string) (canon lift (core func $i "name") (memory $own))))
                (instance $inner (instantiate $inner))
                (core func $name (canon lower (func $inner "name") (memory $memory) (realloc $realloc)))
                (core instance $part (export "name" (func $name)))
                """,
            Fields = """(import "part" "name" (func $name (param i32)))""",
        };

        var result = await guest.RunAsync(
            $"(drop (memory.grow (i32.const {pages}))) (call $name (i32.const 0))",
            usesApi: false,
            needsApi: true
        );

        Assert.True(status == result.Status, result.Error);
        Assert.Equal(result.IsCompleted ? "inner" : "", result.Text);
    }

    [Fact]
    public async Task A_component_cannot_create_its_own_resources_without_end()
    {
        var guest = new TestComponent
        {
            Parts = """
                (type $own (resource (rep i32)))
                (core func $new (canon resource.new $own))
                (core instance $part (export "new" (func $new)))
                """,
            Fields =
                """(import "part" "new" (func $new (param i32) (result i32))) (elem (i32.const 1) $new)""",
        };
        const string Create =
            "(drop (call_indirect (param i32) (result i32) (i32.const 7) (i32.const 1)))";

        var once = await guest.RunAsync(Create, usesApi: false, needsApi: true);
        var endless = await guest.RunAsync(
            $"(loop {Create} (br 0))",
            usesApi: false,
            needsApi: true
        );

        Assert.Equal("done", once.Text);
        Assert.Contains("cannot allocate another handle", endless.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("unreachable", "(start 1)", "", false, InvocationStatus.Completed)]
    [InlineData("unreachable", "", "(call $f)", false, InvocationStatus.Trapped)]
    [InlineData("unreachable", "(start 0)", "", true, InvocationStatus.Trapped)]
    [InlineData("unreachable", "(data (i32.const 0) \"a\")", "", true, InvocationStatus.Trapped)]
    [InlineData("", "", "(call $f)", true, InvocationStatus.Completed)]
    public async Task A_composition_with_a_stub_runs_as_one_module(
        string stub,
        string fields,
        string body,
        bool needsApi,
        InvocationStatus status
    )
    {
        var guest = new TestComponent
        {
            Parts = $"""
                (component $stub
                  (core module $m (memory 0) (func (export "f") {stub}) (func) {fields})
                  (core instance $i (instantiate $m))
                  (func (export "f") (canon lift (core func $i "f"))))
                (instance $stub (instantiate $stub))
                (core func $f (canon lower (func $stub "f")))
                (core instance $part (export "f" (func $f)))
                """,
            Fields = """(import "part" "f" (func $f))""",
        };

        Assert.Equal(status, (await guest.RunAsync(body, usesApi: false, needsApi)).Status);
        Assert.Equal(status, (await guest.RunAsync(body, usesApi: true)).Status);
    }

    [Fact]
    public async Task A_large_module_is_not_copied_for_each_instance()
    {
        var guest = new TestComponent
        {
            Parts = $"""
                (core module $m (data "{new string('x', 70_000)}"))
                (core instance (instantiate $m)) (core instance $part (instantiate $m))
                """,
        };

        Assert.Equal("done", (await guest.RunAsync("", usesApi: false, needsApi: true)).Text);
    }

    [Fact]
    public async Task A_full_heap_reports_its_share_of_the_limit()
    {
        var guest = new TestComponent { Fields = "(type $a (array i8))" };

        var result = await guest.RunAsync(
            "(drop (array.new_default $a (i32.const 20000000)))",
            usesApi: true
        );

        Assert.Equal(InvocationStatus.OutOfMemory, result.Status);
        Assert.Contains("16711680 of 16777216", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_component_api_does_not_expand_a_huge_byte_list()
    {
        var body = $"(call $bytes (i32.const {NativeValues.ElementsMax + 1}) (i32.const 32))";

        var result = await new TestComponent().RunAsync(body, usesApi: true);

        Assert.Contains(
            "host#bytes: one call passes more than",
            result.Error,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_component_is_cached_and_runs_as_a_transaction(bool usesApi)
    {
        var cache = Directory.CreateTempSubdirectory();
        try
        {
            var guest = new TestComponent();
            for (var load = 0; load < 2; load++)
            {
                await using var app = await guest.LoadAsync(
                    Wat.Assemble(guest.Text("")),
                    usesApi,
                    cache.FullName
                );
                await app.Loaded.WarmAsync(2, TestContext.Current.CancellationToken);

                Assert.Equal("done", (await app.InvokeAsync("f")).Text);
                Assert.Equal(CommitMode.Atomic, app.Loaded.Traits.DefaultCommit);
                Assert.Single(cache.GetFiles());
            }

            var changed = Wat.Assemble(guest.Text("(i32.store8 (i32.const 8) (i32.const 103))"));
            await using var next = await guest.LoadAsync(changed, usesApi, cache.FullName);
            Assert.Equal("gone", (await next.InvokeAsync("f")).Text);
        }
        finally
        {
            cache.Delete(recursive: true);
        }
    }
}
