namespace Waverless.Generators.Cleanup;

public sealed class ParallelStepTests
{
    public const string Rule = "WVL044";

    private const string Branch = " async Task Pay(string one) { await flow.Step('pay', Work); }";

    [FullRunTheory]
    [InlineData("await Task.WhenAll(ids.Select(async one => await flow.Step('pay', Work)));")]
    [InlineData("await Task.WhenAll(ids.Select(async one => flow.StartDetached(id, one)));")]
    [InlineData("await Task.WhenAll(ids.Select(Pay));" + Branch)]
    [InlineData("await Task.WhenAll(ids.ConvertAll(one => Pay(one)));" + Branch)]
    [InlineData("await Task.WhenAll(from one in ids select Pay(one));" + Branch)]
    [InlineData("var pay = Pay; await Task.WhenAll(ids.Select(pay));" + Branch)]
    [InlineData("await flow.HoldOnBug(() => Task.WhenAll(ids.Select(Pay)));" + Branch)]
    [InlineData("List<Task> all = []; foreach (var one in ids) all.Add(Pay(one));" + Branch)]
    [InlineData("var all = new Task[2]; for (var i = 0; i < 2; i++) all[i] = Pay(id);" + Branch)]
    [InlineData(
        "await Task.WhenAll(ids.Select(one => flow.Compensable(() => Pay(one), () => UNDO)));"
            + Branch
    )]
    [InlineData(
        "await Task.WhenAll(ids.Select(one => flow.Compensable(() => flow.Step('pay', Work), () => UNDO)));"
    )]
    public async Task Equal_names_in_branches_that_hide_bugs_are_reported(string code) =>
        Assert.Equal(Rule, await WorkflowProject.Of(code).CheckAsync());

    [FullRunTheory]
    [InlineData("await Task.WhenAll(ids.Select(one => flow.Step('pay', Work)));")]
    [InlineData(
        "await Task.WhenAll(ids.Select(async one => await flow.Step($'pay {one}', Work)));"
    )]
    [InlineData("await Task.WhenAll(ids.Select(one => flow.HoldOnBug(() => Pay(one))));" + Branch)]
    [InlineData("foreach (var one in ids) await Pay(one);" + Branch)]
    [InlineData(
        "await Pay(); async Task Pay() { await flow.Step('pay', Work); if (ok) await Pay(); }"
    )]
    [InlineData(
        "await Task.WhenAll(ids.Select(async one => { await flow.Step(one, Work); "
            + "flow.OnFailure(() => flow.Step('refund', Work)); }));"
    )]
    [InlineData(
        "await Task.WhenAll(ids.Select(async one => await flow.Compensable(() => flow.Step(one, Work), "
            + "() => flow.Step('refund', Work))));"
    )]
    public async Task Steps_that_cannot_shift_have_no_finding(string code) =>
        Assert.Equal("", await WorkflowProject.Of(code).CheckAsync());
}
