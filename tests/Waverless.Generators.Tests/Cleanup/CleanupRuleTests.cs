namespace Waverless.Generators.Cleanup;

public sealed class CleanupRuleTests
{
    [FullRunTheory]
    [InlineData("TRY catch (StepFailedException) { await UNDO; throw; }")]
    [InlineData("TRY catch (OCE) { throw; } catch { await UNDO; }")]
    [InlineData(
        "TRY catch (Exception e) when (e is StepFailedException or TimeoutException { Message: '' "
            + "}) { await UNDO; }"
    )]
    [InlineData("TRY catch (Exception e) when (!(e is OCE) && ok) { await UNDO; }")]
    [InlineData("TRY catch (Exception e) { if (e is OCE || ok) throw; await UNDO; }")]
    [InlineData("TRY catch { flow.CancellationToken.ThrowIfCancellationRequested(); await UNDO; }")]
    [InlineData("TRY catch { } await UNDO;")]
    [InlineData("try { _ = int.Parse(id); } catch { await UNDO; }")]
    [InlineData(
        "TRY finally { await Safe(flow); await Shield(flow, () => UNDO); await Twice(() => "
            + "Safe(flow)); }"
    )]
    [InlineData(
        "TRY finally { id = Describe(flow) + flow.NewGuid(); flow.OnFailure(() => UNDO); }"
    )]
    [InlineData("TRY finally { _ = flow.Cleanup(() => UNDO); }")]
    [InlineData("TRY finally { if (!flow.CancellationToken.IsCancellationRequested) await UNDO; }")]
    [InlineData("var call = UNDO; TRY finally { await call; }")]
    [InlineData("var undo = () => Safe(flow); TRY finally { await undo(); }")]
    [InlineData(
        "flow.OnFailure(async () => { TRY catch { await UNDO; } finally { await UNDO; } });"
    )]
    [InlineData(
        "var undo = async () => { TRY finally { await UNDO; } }; await flow.Cleanup(undo);"
    )]
    [InlineData(
        "class A(WorkflowContext flow) { Task B() => flow.Cleanup(C); async Task C() { TRY finally "
            + "{ await UNDO; } } }"
    )]
    [InlineData(
        "private Task A(WorkflowContext flow, Func<Task> f) => flow.Step('a', async () => { try { }"
            + " finally { await f(); } });"
    )]
    [InlineData("await flow.Compensable(() => UNDO, async () => { TRY finally { await UNDO; } });")]
    [InlineData(
        "await flow.Compensable(undo: B, work: () => UNDO); async Task B() { TRY finally { await UNDO; } }"
    )]
    public async Task Code_that_loses_no_cleanup_has_no_finding(string code) =>
        Assert.Equal("", await WorkflowProject.Of(code).CheckAsync());

    [FullRunTheory]
    [InlineData("await flow.Cleanup(async () => id += DateTime.Now);", "WVL022")]
    [InlineData("await flow.RaceForResult(async () => Guid.NewGuid());", "WVL023")]
    [InlineData("await flow.Cleanup(() => Task.Delay(1));", "WVL024")]
    [InlineData("ok = flow.Cleanup(() => Ask(flow)).Result;", "WVL025")]
    [InlineData("await flow.Cleanup(Work);", "WVL026")]
    [InlineData("await flow.Compensable(Work, () => UNDO);", "WVL026")]
    [InlineData("await flow.Compensable(() => Ask(flow), _ => Task.Delay(1));", "WVL024")]
    [InlineData("await flow.Step(id, () => flow.Compensable(Work, Work));", "WVL027")]
    [InlineData(
        "await flow.Compensable(() => flow.Call($'{flow.IdempotencyKey}'), () => UNDO);",
        "WVL027"
    )]
    [InlineData(
        "List<Task> all = []; for (var i = 0; i < 2; i++) "
            + "all.Add(flow.Compensable(() => flow.Step(id, async () => i), _ => UNDO));",
        "WVL033"
    )]
    [InlineData("_ = flow.Compensable(() => UNDO, () => UNDO);", "WVL029")]
    [InlineData("TRY finally { await flow.Compensable(() => UNDO, () => UNDO); }", "WVL038")]
    [InlineData(
        "await flow.Compensable(async () => { TRY finally { await UNDO; } }, () => UNDO);",
        "WVL038"
    )]
    [InlineData("await flow.Step(id, () => flow.Cleanup(Work));", "WVL027")]
    [InlineData("await flow.Cleanup(() => flow.Step(id, async () => ok = true));", "WVL028")]
    [InlineData("flow.Cleanup(() => { _ = Ask(flow); });", "WVL029")]
    [InlineData(
        "var e = flow.WaitForEvent<bool>(id); await flow.RaceForResult(() => e, () => Ask(flow));",
        "WVL031"
    )]
    [InlineData(
        "for (var i = 0; i < 2; i++) _ = flow.Cleanup(() => flow.Step(id, async () => i));",
        "WVL033"
    )]
    [InlineData(
        "var r = await flow.WaitForRequest(id); await flow.Step(id, async () => r.Reply(1));",
        "WVL027"
    )]
    [InlineData("await await Task.WhenAny(flow.WaitForRequest(id), UNDO);", "WVL031")]
    [InlineData(
        "var child = await flow.StartChild<bool>(id, 1); ok = child.WaitForResult().Result;",
        "WVL025"
    )]
    [InlineData(
        "var child = await flow.StartChild(id, 1); await flow.Race(child.WaitForResult);",
        ""
    )]
    [InlineData("var r = await flow.WaitForRequest<int>(id); TRY finally { r.Refuse(id); }", "")]
    public async Task The_rules_apply_to_extension_methods_and_handles(
        string code,
        string expected
    ) => Assert.Equal(expected, await WorkflowProject.Of(code).CheckAsync());

    [FullRunTheory]
    [InlineData("TRY catch { await flow.Cleanup(() => UNDO); await Safe(flow); throw; }")]
    [InlineData("TRY finally { foreach (var one in ids) await flow.Cleanup(() => UNDO); }")]
    [InlineData(
        "await flow.Cleanup(async () => { TRY catch { } TRY catch { await UNDO; throw; } });"
    )]
    [InlineData("private async Task A(WorkflowContext flow) { TRY catch { } await Safe(flow); }")]
    public async Task Declared_cleanup_has_no_finding(string code) =>
        Assert.Equal("", await WorkflowProject.Of(code).CheckAsync());
}
