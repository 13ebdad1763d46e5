using Waverless.SampleProcesses;

namespace Waverless.Connectors.Mcp;

/// <summary>Runs scripts with the protocol's official client for Node.js.</summary>
internal static class NpmClient
{
    private const string Prelude = """
        import assert from 'node:assert/strict';
        import { createRequire } from 'node:module';
        const [, folder, ...urls] = process.argv, load = createRequire(folder + '/');
        const { Client } = load('@modelcontextprotocol/sdk/client/index.js');
        const http = load('@modelcontextprotocol/sdk/client/streamableHttp.js');
        async function connect(url) {
          const client = new Client({ name: 'test', version: '1' });
          await client.connect(new http.StreamableHTTPClientTransport(new URL('/mcp', url)));
          return client;
        }
        """;

    public static async Task RunAsync(string script, params IEnumerable<Uri> hosts)
    {
        var folder = $"{Environment.GetEnvironmentVariable("WAVERLESS_TOOLS")}/mcp";
        Assert.SkipUnless(
            Directory.Exists(folder),
            "The client is missing. .ci/install shows how to get it."
        );
        await using var node = ChildProcess.StartAt(
            Programs.Require("node"),
            [
                "--input-type=module",
                "-e",
                $"{Prelude}\n{script}\nprocess.exit();",
                folder,
                .. hosts.Select(url => $"{url}"),
            ]
        );
        Assert.True(await node.WaitForExitAsync(TimeSpan.FromMinutes(3)) == 0, node.Output);
    }
}
