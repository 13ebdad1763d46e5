using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Cli.Hosts;
using Waverless.Runtime;

namespace Waverless.Cli;

public sealed class TenantOptionTests
{
    [FullRunFact]
    public async Task The_option_selects_a_tenant_and_lists_show_its_column()
    {
        await using var node = new ToolNode
        {
            Configure = w =>
                w.UseTenants(tenants => tenants.Except("shop").Share("desk", "motto"))
                    .AddFunction(
                        "desk/say",
                        (string text, FunctionContext call) => call.Log(LogLevel.Information, text)
                    ),
        };
        await node.InitializeAsync();
        await RunAsync(node, "kv set desk motto all");
        await RunAsync(node, "kv set desk note one --tenant acme");
        await RunAsync(node, "kv set desk note two --tenant globex");
        await RunAsync(node, "invoke desk/say hello --tenant globex");

        Assert.Equal("one", (await RunAsync(node, "kv get desk note --tenant acme")).Trim());
        Assert.Matches(
            @"^TENANT +KEY.*\n.*motto.*\nacme +note .*one\s*$",
            await RunAsync(node, "kv scan desk --tenant acme --limit 9")
        );
        Assert.Matches(@"\nglobex .*desk/say", await RunAsync(node, "history"));
        Assert.Contains("desk/say [globex]: hello", await RunAsync(node, "logs"));
        Assert.StartsWith("0 replayed", await RunAsync(node, "replay --tenant acme"));
    }

    [FullRunFact]
    public async Task The_option_is_refused_for_a_host_without_tenants()
    {
        await using var node = new ToolNode();
        await node.InitializeAsync();
        await RunAsync(node, "kv set shop note one");
        await RunAsync(node, "kv rm shop note --tenant acme", ExitCode.Usage);
        Assert.Matches(@"^KEY.*\nnote", await RunAsync(node, "kv scan shop"));
    }

    private static async Task<string> RunAsync(
        ToolNode node,
        string line,
        ExitCode exit = ExitCode.Ok
    ) => (await node.Tool.RunAsync(line.Split(' '))).Ends(exit).Out;
}
