using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class ExportCommandTests
{
    [FullRunFact]
    public async Task A_tenant_is_exported_erased_and_imported_under_another_id()
    {
        await using var node = new ToolNode
        {
            Configure = w => w.UseDefaults("1.2").UseTenants(tenants => tenants.Except("shop")),
        };
        await node.InitializeAsync();
        await RunAsync("kv set fn2 ~tenant/acme/note hello");

        await RunAsync("export acme.jsonl --tenant acme");
        await RunAsync("export acme.jsonl --tenant acme", ExitCode.Usage);
        await RunAsync("tenant erase acme", ExitCode.Usage);
        Assert.StartsWith("Erased 1 key", await RunAsync("tenant erase acme --yes"));
        Assert.StartsWith(
            "Imported 1 key",
            await RunAsync("import acme.jsonl --tenant globex --data-only")
        );

        Assert.Matches(@"^TENANT\s+globex\s*$", await RunAsync("tenant ls"));
        Assert.Contains(
            """{"type":"key","app":"fn2","key":"note","text":"hello"}""",
            await RunAsync("export - --tenant globex")
        );

        async Task<string> RunAsync(string line, ExitCode exit = ExitCode.Ok) =>
            (await node.Tool.RunAsync(line.Split(' '))).Ends(exit).Out;
    }
}
