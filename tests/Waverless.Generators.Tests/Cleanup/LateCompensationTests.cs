namespace Waverless.Generators.Cleanup;

public sealed class LateCompensationTests
{
    public const string Rule = "WVL045";

    [FullRunTheory]
    [InlineData("PAY REFUND MAIL")]
    [InlineData("PAY await flow.AppendOutput(id); await flow.AppendJsonOutput(1); REFUND")]
    [InlineData("PAY ok = flow.Changed(id); flow.Version(2); REFUND")]
    [InlineData("PAY MAIL flow.OnFailure(() => UNDO);")]
    [InlineData("PAY REFUND MAIL REFUND")]
    [InlineData("var paid = await flow.WaitForEvent<int>(id); MAIL REFUND")]
    [InlineData(
        "var paid = await flow.RaceForResult(() => flow.WaitForEvent<int>(id)); MAIL REFUND"
    )]
    [InlineData("var paid = await flow.Compensable(() => Ask(flow), _ => UNDO); MAIL REFUND")]
    [InlineData(
        "var paid = await A(); MAIL REFUND async Task<int> A() { PAY REFUND return paid; }"
    )]
    [InlineData("PAY ok = await Ask(flow); flow.OnFailure(() => flow.Call(id, (paid, ok)));")]
    [InlineData("PAY ids.Add($'{await Ask(flow)}'); flow.OnFailure(() => flow.Call(ids[paid]));")]
    [InlineData(
        "PAY if (await Ask(flow) is var a) flow.OnFailure(() => flow.Call(id, (paid, a)));"
    )]
    [InlineData(
        "PAY ok = await Ask(flow); flow.OnFailure(() => A(paid)); Task A(int n) => flow.Call(id, ok);"
    )]
    [InlineData(
        "PAY var all = await Task.WhenAll(ids.Select(one => flow.Call(one))); "
            + "flow.OnFailure(() => flow.Call(id, all[paid]));"
    )]
    [InlineData("var a = Ask(flow); await Task.WhenAll(a, UNDO); var paid = await a; REFUND")]
    [InlineData("PAY if (paid == 0) { MAIL return 1; } REFUND")]
    [InlineData("PAY if (ok) { MAIL } else { REFUND }")]
    public async Task A_compensation_that_can_belong_to_the_last_step_has_no_finding(string code) =>
        Assert.Equal("", await Project(code).CheckAsync());

    [FullRunTheory]
    [InlineData("PAY MAIL REFUND", "FIXED MAIL ")]
    [InlineData("PAY await flow.WaitForEvent(id); REFUND", "FIXED await flow.WaitForEvent(id); ")]
    [InlineData("PAY flow.Audit(); REFUND", "FIXED flow.Audit(); ")]
    [InlineData("PAY\n  MAIL\n  REFUND\n  MAIL", "FIXED\n  MAIL\n  MAIL")]
    [InlineData("PAY MAIL // Why\n  REFUND // How\n", "FIXED MAIL // Why\n   // How\n")]
    [InlineData(
        "var a = await Ask(flow); MAIL flow.OnFailure(async () => { if (a) await UNDO; });",
        "var a = await flow.Compensable(() => Ask(flow), async a => { if (a) await UNDO; }); MAIL "
    )]
    public async Task The_fix_declares_the_compensation_with_its_step(string code, string expected)
    {
        var project = Project(code);
        Assert.Equal(Rule, await project.CheckAsync());

        Assert.True(await project.TryFixCompensationAsync());

        Assert.Equal(await Project(expected).ReadAsync(), await project.ReadAsync());
        Assert.Equal("", await project.CheckAsync());
    }

    [FullRunTheory]
    [InlineData("PAY var n = paid + 1; MAIL flow.OnFailure(() => flow.Call(id, n));")]
    [InlineData("PAY var n = 1; MAIL flow.OnFailure(() => flow.Call(id, paid + n));")]
    [InlineData("PAY MAIL id += 1; flow.OnFailure(() => flow.Call(id, paid));")]
    [InlineData("PAY MAIL REFUND paid++;")]
    [InlineData("PAY MAIL if (ok) REFUND")]
    [InlineData("PAY MAIL if (ok) return 1; REFUND")]
    [InlineData("PAY if (paid == 0) throw new Exception(); MAIL REFUND")]
    [InlineData("PAY MAIL flow.OnFailure(() => UNDO); MAIL REFUND")]
    [InlineData("PAY await A(); REFUND Task A() => flow.Compensable(() => UNDO, () => UNDO);")]
    [InlineData("PAY MAIL flow.OnFailure(A); Task A() => flow.Call(id, paid);")]
    [InlineData("PAY MAIL flow.OnFailure(() => A(paid)); Task A(int n) => flow.Call(id, paid);")]
    [InlineData("long paid = await flow.Call<int>(id, 1); MAIL REFUND")]
    [InlineData("var paid = await flow.Call(id, await Ask(flow)); MAIL REFUND")]
    [InlineData("var a = Ask(flow); var paid = await a; MAIL REFUND")]
    [InlineData("var (paid, _) = await flow.Call<(int, int)>(id, 1); MAIL REFUND")]
    [InlineData(
        "var all = await Task.WhenAll(ids.Select(one => flow.Call(one))); "
            + "MAIL foreach (var paid in all) REFUND"
    )]
    public async Task A_compensation_that_cannot_move_has_a_finding_without_a_fix(string code)
    {
        var project = Project(code);

        Assert.Equal(Rule, await project.CheckAsync());
        Assert.False(await project.TryFixCompensationAsync());
    }

    private static WorkflowProject Project(string code) =>
        WorkflowProject.Of(
            code.Replace("PAY", "var paid = await flow.Call<int>('pay', 1);")
                .Replace("MAIL", "await flow.Step('mail', Work);")
                .Replace("REFUND", "flow.OnFailure(() => flow.Call('refund', paid));")
                .Replace(
                    "FIXED",
                    "var paid = await flow.Compensable(() => flow.Call<int>('pay', 1), "
                        + "paid => flow.Call('refund', paid));"
                )
        );
}
