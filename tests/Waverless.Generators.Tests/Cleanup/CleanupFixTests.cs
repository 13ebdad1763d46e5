namespace Waverless.Generators.Cleanup;

public sealed class CleanupFixTests
{
    public static readonly string[] Rules = ["WVL038", "WVL039"];

    [DeepRunTheory]
    [InlineData("TRY finally { await flow.Step(id, Work); }")]
    [InlineData("TRY finally { await flow.Sleep(TimeSpan.Zero).ConfigureAwait(false); }")]
    [InlineData("TRY finally { flow.StartDetached(id, 1); }")]
    [InlineData("TRY finally { var n = flow.StartDetached(id, 1).Length; ok = n > 0; }")]
    [InlineData("TRY finally { flow.StartDetached(id, await Ask(flow)); }")]
    [InlineData("TRY finally { if (await Ask(flow)) await UNDO; else flow.Audit(); }")]
    [InlineData("TRY finally { while (!await Value(flow)) { } }")]
    [InlineData("TRY finally { await Value(flow).ConfigureAwait(false); }")]
    [InlineData(
        "TRY finally { foreach (var one in ids) { if (ok) continue; await flow.Call(one); await "
            + "UNDO; } }"
    )]
    [InlineData("TRY finally { await foreach (var one in All(flow)) ok = one; }")]
    [InlineData(
        "TRY finally { var all = ids.Select(Undo); await Task.WhenAll(all); } Task Undo(string s) "
            + "=> UNDO;"
    )]
    [InlineData("TRY finally { await Twice(() => UNDO); }")]
    [InlineData(
        "TRY finally { await flow.RaceForResult(() => Ask(flow), () => "
            + "flow.WaitForEvent<bool>(id)); }"
    )]
    [InlineData("TRY finally { await flow.Call(id, int.TryParse(id, out var n)); ok = n > 0; }")]
    [InlineData("TRY finally { while (ok) { TRY catch { await flow.Sleep(TimeSpan.Zero); } } }")]
    [InlineData(
        "TRY finally { await UNDO; await flow.Race(async () => { TRY finally { await UNDO; await "
            + "UNDO; } }); }"
    )]
    [InlineData("Task undo; TRY finally { undo = UNDO; } await undo;")]
    [InlineData(
        "string? key = ok ? id : null; TRY finally { if (key is not null) await flow.Call(key); }"
    )]
    [InlineData(
        "IStage? stage = null; TRY finally { await (stage?.Undo(flow) ?? Task.CompletedTask); }"
    )]
    [InlineData(
        "List<Func<Task>> undos = [() => UNDO]; TRY catch { foreach (var undo in undos) await "
            + "undo(); throw; }"
    )]
    [InlineData(
        "TRY catch (Exception e) { await flow.Call(id, e.Message); await UNDO; throw new "
            + "Exception(id, e); }"
    )]
    [InlineData("TRY catch (Exception e) when (e is OCE) { await UNDO; }")]
    [InlineData("while (ok) { TRY catch (OCE) { await UNDO; break; } }")]
    [InlineData(
        "flow.OnFailure(() => flow.RaceForResult(B)); async Task<int> B() { TRY finally { await "
            + "UNDO; } return 1; }"
    )]
    [InlineData("await flow.Cleanup(B); await B(); async Task B() { TRY finally { await UNDO; } }")]
    [InlineData(
        "private async Task Run(WorkflowContext flow) { TRY finally { await Run(flow); } }"
    )]
    [InlineData(
        "class A(WorkflowContext flow) { public async ValueTask DisposeAsync() => await UNDO; }"
    )]
    [InlineData(
        "class A(WorkflowContext flow) : IAsyncDisposable { ValueTask "
            + "IAsyncDisposable.DisposeAsync() => new(UNDO); }"
    )]
    [InlineData(
        "class A(WorkflowContext flow) { ValueTask DisposeAsync() => B(); async ValueTask B() => "
            + "await UNDO; }"
    )]
    [InlineData("class A(WorkflowContext? flow) { void Dispose() => flow?.Write(new()); }")]
    [InlineData(
        "class A(WorkflowContext flow) { void Dispose() { _ = flow.StartDetached('a', 1); } }"
    )]
    [InlineData(
        "class A { public required WorkflowContext F { get; init; } void Dispose() => "
            + "this.F.Audit(); }"
    )]
    [InlineData("struct A(WorkflowContext flow) { public ValueTask DisposeAsync() => new(UNDO); }")]
    [InlineData("struct A(WorkflowContext flow) { public void Dispose() => flow.Audit(); }")]
    [InlineData("var child = await flow.StartChild(id, 1); TRY finally { child.Cancel(); }")]
    [InlineData("TRY finally { var child = await flow.StartChild(id, 1); child.RaiseEvent(id); }")]
    [InlineData(
        "TRY finally { using var r = await flow.WaitForRequest(id); await UNDO; r.Reply(1); }"
    )]
    public Task Cleanup_of_further_shapes_compiles_when_it_is_wrapped(string code) =>
        Wrapped_cleanup_compiles_without_findings(code);

    [FullRunTheory]
    [InlineData("TRY finally { flow.Write(new()); flow.Audit(); }")]
    [InlineData("TRY finally { await Task.WhenAll(ids.Select(one => flow.Call(one))); }")]
    [InlineData("bool done; TRY finally { done = await Ask(flow); await UNDO; } ok = done;")]
    [InlineData("TRY catch { if (await Ask(flow)) throw; await UNDO; throw; }")]
    [InlineData(
        "TRY catch (OCE) { await UNDO; return await flow.Call<int>(id, await Ask(flow)); }"
    )]
    [InlineData(
        "await flow.Cleanup(() => flow.Race(async () => { TRY finally { await UNDO; } }));"
    )]
    [InlineData(
        "readonly struct A(WorkflowContext flow) { public async ValueTask DisposeAsync() { await "
            + "UNDO; } }"
    )]
    public async Task Wrapped_cleanup_compiles_without_findings(string code)
    {
        var project = WorkflowProject.Of(code);
        Assert.Equal("WVL038", await project.CheckAsync());

        await project.FixAsync();

        TestContext.Current.TestOutputHelper!.WriteLine(await project.ReadAsync());
        Assert.Equal("", await project.CheckAsync());
    }

    [DeepRunTheory]
    [InlineData("TRY catch { await flow.Call('do'); }")]
    [InlineData(
        "TRY catch (Exception error) when (ok || error.Message == id) { await UNDO; await UNDO; }"
    )]
    [InlineData("TRY catch when (ok) { return await Run(flow, id, ids, false); }")]
    [InlineData("TRY catch { if (await Ask(flow)) return 1; throw; }")]
    public Task Fix_all_filters_retries_of_further_shapes(string code) =>
        Fix_all_filters_a_possible_retry_and_never_wraps_it(code);

    [FullRunTheory]
    [InlineData(
        "while (ok) { TRY catch (Exception) { if (ok) throw; await flow.Sleep(TimeSpan.Zero); } }"
    )]
    [InlineData("var e = id; TRY catch { TRY catch { await flow.Call(e); } }")]
    public async Task Fix_all_filters_a_possible_retry_and_never_wraps_it(string code)
    {
        var project = WorkflowProject.Of(code);

        await project.FixAsync(choice: 1);
        Assert.Equal("WVL039", await project.CheckAsync());
        await project.FixAsync();

        Assert.Equal("", await project.CheckAsync());
        Assert.DoesNotMatch("Cleanup", await project.ReadAsync());
    }

    [DeepRunTheory]
    [InlineData("TRY catch { await flow.Call('do'); throw; }")]
    [InlineData(
        "while (ok) { try { TRY catch { await UNDO; throw; } } catch (StepFailedException) { } }"
    )]
    [InlineData("while (ok) { TRY catch (OCE) { await UNDO; } }")]
    [InlineData(
        "try { await flow.Sleep(TimeSpan.Zero, new CancellationTokenSource().Token); } catch (OCE) "
            + "{ await UNDO; }"
    )]
    public Task Fix_all_skips_unclear_handlers_of_further_shapes(string code) =>
        An_unclear_handler_is_changed_only_by_a_single_fix(code);

    [FullRunTheory]
    [InlineData("TRY catch { await Safe(flow); await flow.Sleep(TimeSpan.Zero); }")]
    public async Task An_unclear_handler_is_changed_only_by_a_single_fix(string code)
    {
        foreach (var choice in new[] { 0, 1 })
        {
            var project = WorkflowProject.Of(code);

            await project.FixAsync(choice);
            Assert.Equal("WVL039", await project.CheckAsync());
            await project.FixAsync(choice, isAll: false);

            Assert.Equal("", await project.CheckAsync());
        }
    }

    [FullRunTheory]
    [InlineData(
        "TRY finally { await UNDO; } TRY catch { await Ask(flow); }",
        "catch { await Ask(flow); }"
    )]
    [InlineData(
        "TRY catch (Exception e) { if (e is OCE) { await UNDO; await UNDO; } else await Ask(flow); "
            + "}",
        "UNDO); } else await Ask(flow); }"
    )]
    [InlineData(
        "private async Task A(WorkflowContext flow) { TRY catch (OCE) { if (await Ask(flow)) "
            + "return; await UNDO; } }",
        "if (await flow.Cleanup(() => Ask(flow))) return;"
    )]
    [InlineData(
        "private bool n; async Task A(WorkflowContext flow) { TRY finally { var n = await "
            + "Ask(flow); await UNDO; this.n = n; } }",
        "var n = await flow.Cleanup("
    )]
    [InlineData(
        "TRY finally { try { await Ask(flow); } catch (FormatException) { } }",
        "try { await Ask("
    )]
    public async Task Fix_all_keeps_the_meaning_of_other_code(string code, string expected)
    {
        var project = WorkflowProject.Of(code);

        await project.FixAsync();

        Assert.Contains(
            WorkflowProject.Expand(expected),
            await project.ReadAsync(),
            StringComparison.Ordinal
        );
    }

    [FullRunFact]
    public async Task A_handler_that_rethrows_also_offers_the_filter()
    {
        var project = WorkflowProject.Of("TRY catch { await UNDO; throw; }");

        await project.FixAsync(choice: 1, isAll: false);

        Assert.Contains(
            "catch (Exception e) when (e is not OperationCanceledException) {",
            await project.ReadAsync(),
            StringComparison.Ordinal
        );
    }

    [FullRunTheory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    public async Task The_fix_imports_the_namespace_and_keeps_comments_and_strings(string newLine)
    {
        const string Before = """
            class Lease(WorkflowContext context)
            {
                async ValueTask DisposeAsync()
                {
                    // First
                    await context.Call("a", @"one
            two");

                    await context.Call("b"); // Last
                }
            }
            """;
        const string After = """
            using Waverless.Workflows;

            class Lease(WorkflowContext context)
            {
                async ValueTask DisposeAsync()
                {
                    // First
                    await context.Cleanup(async () =>
                    {
                        await context.Call("a", @"one
            two");

                        await context.Call("b"); // Last
                    });
                }
            }
            """;
        var project = new WorkflowProject(Before.ReplaceLineEndings(newLine));

        await project.FixAsync();

        Assert.Equal(After.ReplaceLineEndings(newLine), await project.ReadAsync());
    }
}
