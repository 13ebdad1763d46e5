using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scripts.Operations;

namespace Waverless.Scripts.Grants;

[ExpectsLog(LogId.FunctionThrew)]
public sealed class GrantCallTests(OperationsHost host) : IClassFixture<OperationsHost>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("c.who()", "'run Europe True'")]
    [InlineData("c.sum([1, 2])", "3")]
    [InlineData("c.join('-', 'a', 'b')", "'a-b'")]
    [InlineData("c.join('-')", "''")]
    [InlineData(
        "c.defaults()",
        "{'class':null,'function':2,'size':'x-large','rate':0.5,'scale':0.1}"
    )]
    [InlineData("(await c.defaults(null, undefined, 'Small')).function", "2")]
    [InlineData("c.nothing()", "")]
    [InlineData("c.new()", "")]
    [InlineData("c.find(0)", "null")]
    [InlineData("c.line({ sku: 'a' })", "{'sku':'a','count':1,'day':null}")]
    [InlineData(
        "c.figure({ name: 'a', parts: [], $type: 2 })",
        "{'$type':2,'parts':[],'name':'a'}"
    )]
    [InlineData("c.pair()", "{'item1':1,'item2':{'isOther':true}}")]
    [InlineData("times(4, () => c.use())", "[1,2,3,4]")]
    [InlineData("c.refuse().catch((e) => [e.code, e.message])", "['sold_out','Sold out.']")]
    [InlineData("code(c.endless())", "'too_large'")]
    [InlineData("code(c.join('x'.repeat(4 << 20)))", "'too_large'")]
    public async Task A_grant_returns_its_result_or_error(string call, string expected) =>
        Assert.Equal(expected.Replace('\'', '"'), await host.CallAsync($"return {call};"));

    [Theory]
    [InlineData("who({ app: 'other' })", "got 1 arguments; expected at most 0")]
    [InlineData("sum()", "'numbers' of the grant 'sum' is not valid: it is missing")]
    [InlineData("sum(null)", "numbers must not be null")]
    [InlineData("find('1')", "expected Int32")]
    [InlineData("find(1.5)", "expected Int32")]
    [InlineData("join('-', 'a', null)", "parts[1] must not be null")]
    [InlineData("defaults('a', 10)", "between 1 and 9")]
    [InlineData("defaults('a', 1, 'Huge')", "size must be one of Small, x-large")]
    [InlineData("defaults('a', 1, null, 1, 1e300)", "scale is too large")]
    [InlineData("line({})", "value.sku is missing")]
    [InlineData("line({ sku: null })", "value.sku must not be null")]
    [InlineData("line({ sku: 'long' })", "maximum length of 3")]
    [InlineData("line({ sku: 'a', day: 7 })", "value.day must be one of")]
    [InlineData("figure({ name: 'a' })", "figure.$type must be one of circle, 2")]
    public async Task An_invalid_argument_is_named_and_does_not_affect_the_next_call(
        string call,
        string expected
    )
    {
        var error = await host.CallAsync(
            $"return [await c.{call}.catch((e) => e.code + e.message), await c.sum([])];"
        );

        Assert.Contains("invalid_argument", error);
        Assert.Contains(expected, error);
    }

    [Fact]
    public async Task A_restricted_grant_exists_only_for_its_apps()
    {
        Assert.Equal("1", await host.CallAsync("return c.premium();", app: "premium"));
        Assert.Equal("false", await host.CallAsync("return 'premium' in c.grants;"));
        Assert.Null(GrantCatalog.Of(host.Node.Services).For("other").Find("premium"));
    }

    [Fact]
    [ExpectsLog(LogId.GrantFailed)]
    public async Task An_exception_is_hidden_from_the_script_and_logged_up_to_a_limit()
    {
        var errors = await host.CallAsync(
            "return times(20, () => c.crash().catch((e) => e.code + e.message));"
        );

        Assert.Contains("grant_failedThe grant 'crash' failed.", errors);
        Assert.DoesNotContain("private", errors);
        Assert.Equal(
            GrantCalls.LoggedMax,
            host.Node.Lines.Count(line => line.Contains("Password=private"))
        );
    }

    [Fact]
    [ExpectsLog(LogId.GrantFailed)]
    public async Task A_script_cannot_commit_the_writes_of_a_failed_grant()
    {
        var result = await host.InvokeAsync("await code(c.half());", app: "half");

        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Null(await host.Node.Store("half").GetTextAsync("debit", Ct));
    }

    [Fact]
    public async Task A_blocked_grant_keeps_its_services_but_not_the_invocation()
    {
        var app = await host.DeployAsync("await code(c.block());");
        using var caller = new CancellationTokenSource();
        var calling = host.Node.Functions.InvokeAsync(
            new InvocationRequest($"{app}/run"),
            caller.Token
        );
        var session = await host.Grants.Blocked.Task;

        await caller.CancelAsync();

        Assert.Equal(InvocationStatus.Cancelled, (await calling).Status);
        Assert.False(session.IsDisposed);
        host.Grants.Unblock.SetResult();
        await Eventually.HoldsAsync(() => session.IsDisposed);
    }

    [Fact]
    public async Task Grants_that_outlive_their_deadlines_are_limited_per_app()
    {
        var app = await host.DeployAsync(
            "await times(64, () => code(c.hang()));",
            "limits: {timeout: 100ms}"
        );

        await Eventually.HoldsAsync(async () =>
            (await host.Node.InvokeAsync($"{app}/run")).Status == InvocationStatus.Overloaded
        );

        Assert.Equal("0", await host.CallAsync("return c.sum([]);"));
        host.Grants.Unhang.SetResult();
        await Eventually.HoldsAsync(async () =>
            (await host.Node.InvokeAsync($"{app}/run")).IsCompleted
        );
    }

    [Theory]
    [InlineData("who(): Promise<string>;")]
    [InlineData("\"new\"(): Promise<void>;")]
    [InlineData("join(separator: string, ...parts: string[]): Promise<string>;")]
    [InlineData("defaults(class2?: string | null, function2?: number, size?: Host.Size | null,")]
    [InlineData("find(id: number): Promise<Host.SampleGrantsLine | null>;")]
    [InlineData("item2: Host.OtherLine")]
    [InlineData("""type Size = "Small" | "x-large";""")]
    [InlineData("""type Figure = ({ "$type": "circle" } & Circle) | ({ "$type": 2 } & Group);""")]
    [InlineData("\"sub-trees\": { [key: string]: Host.Tree | null };")]
    public void The_TypeScript_declarations_describe_the_JSON(string expected)
    {
        Assert.Contains(expected, GrantCatalog.Of(host.Node.Services).For("any").TypeScript);
    }
}
