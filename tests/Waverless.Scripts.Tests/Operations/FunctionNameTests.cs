using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Scripts.Operations;

public sealed class FunctionNameTests(OperationsHost host) : IClassFixture<OperationsHost>
{
    private const string Export = "applyBigBulkDiscount";
    private const string Meant = "'apply_big_bulk_discount'";
    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static readonly Script Rule = Script.JavaScript($"export const {Export} = () => 7;");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IScripts Scripts => host.Node.Services.GetRequiredService<IScripts>();

    [Fact]
    public async Task The_name_of_an_export_works_or_leads_to_its_function()
    {
        await host.Node.DeployAsync("shared", Rule.Configure(Export, f => f.NoKeys()));

        var call = await host.Node.InvokeAsync($"shared/{Export}");
        var message = await host
            .Node.Store("shared")
            .CommitAsync(new KvBatch().Enqueue($"shared/{Export}", "1"u8.ToArray()), Ct);
        const string Body = $"return c.call('shared/{Export}').catch((error) => error.message);";

        Assert.Contains(Meant, call.Error, Ordinal);
        Assert.Contains(Meant, message.Reason, Ordinal);
        Assert.Equal("7", (await Scripts.TryAsync("shared", Rule, Export, ct: Ct)).Output);
        Assert.Equal("7", await host.CallAsync(Body, app: "friend"));
        Assert.Contains($"may not call 'shared/{Export}'", await host.CallAsync(Body), Ordinal);
    }

    [Fact]
    public async Task A_long_list_of_functions_says_how_many_are_left_out()
    {
        var others = Enumerable.Range(0, 18).Select(n => $"export function a{n}() {{}}");
        await host.Node.DeployAsync("long", Rule.WithSource(Rule.Source + string.Concat(others)));

        var call = await host.Node.InvokeAsync($"long/{Export}");

        Assert.EndsWith($" and 3 more. Did you mean {Meant}?", call.Error, Ordinal);
    }

    [Theory]
    [InlineData("fns: {NAME: {rpc: }}")]
    [InlineData("fns: {'*': {rpc: }, NAME: {timer: 1h}}")]
    [InlineData("fns: {'*': {messages: , sends: [NAME]}}")]
    [InlineData("default: NAME")]
    public async Task A_manifest_with_the_name_of_an_export_is_told_the_function(string manifest)
    {
        var draft = Rule.WithManifest(manifest.Replace("NAME", Export, Ordinal));

        var check = await Scripts.CheckAsync("named", draft, Ct);

        Assert.Contains(Meant, Assert.Single(check.Errors).Message, Ordinal);
    }

    [Fact]
    public async Task Only_stored_settings_can_lose_their_export()
    {
        await host.Node.DeployAsync("edited", Rule.Configure(Export, f => f.NoKeys()));
        var other = Script.JavaScript("export function other() {}");
        var stored = (await Scripts.FindAsync("edited", ct: Ct))!.Script.WithSource(other.Source!);

        Script[] relying =
        [
            other.Configure(Export, f => f.NoKeys()),
            stored.Configure(Export, f => f.NoKeys()),
            other.WithManifest(stored.Manifest!),
        ];
        foreach (var script in relying)
        {
            var rejection = await Assert.ThrowsAnyAsync<AppRejectedException>(() =>
                host.Node.DeployAsync("edited", script)
            );
            Assert.Contains($"does not export {Meant}", rejection.Message, Ordinal);
        }

        Assert.Single((await Scripts.CheckAsync("edited", stored, Ct)).Warnings);
        Assert.Single((await Scripts.CheckAsync("edited", other.KeepSettings(), Ct)).Warnings);
    }
}
