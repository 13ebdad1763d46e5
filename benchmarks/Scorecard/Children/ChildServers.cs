using System.Globalization;

namespace Scorecard.Children;

/// <summary>Several kinds of servers, each in its own process.</summary>
internal sealed class ChildServers : IAsyncDisposable
{
    private static readonly List<Child> Running = [];
    private readonly Child[] _servers;

    private ChildServers(Child[] servers, int[] ports) => (_servers, Ports) = (servers, ports);

    /// <summary>Ports of the servers, in the order of their kinds.</summary>
    public int[] Ports { get; }

    public static async Task<ChildServers> StartAsync(params string[] kinds)
    {
        var servers = kinds.Select(kind => Child.Start("serve", kind)).ToArray();
        var started = new ChildServers(servers, new int[servers.Length]);
        try
        {
            for (var server = 0; server < servers.Length; server++)
            {
                started.Ports[server] = await PortAsync(servers[server]);
            }
        }
        catch
        {
            await started.DisposeAsync();
            throw;
        }

        Running.AddRange(servers);
        return started;
    }

    /// <summary>Returns the number of methods that all running servers have compiled.</summary>
    public static async Task<long> CompiledMethodsAsync()
    {
        var methods = 0L;
        foreach (var server in Running)
        {
            await server.WriteLineAsync();
            var line =
                await server.ReadLineAsync() ?? throw new IOException("A server has exited.");
            methods += long.Parse(line, CultureInfo.InvariantCulture);
        }

        return methods;
    }

    /// <summary>Returns the processor time that a server has used.</summary>
    public TimeSpan ProcessorTimeOf(int server) => _servers[server].ProcessorTime;

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            Running.Remove(server);
            await server.StopAsync();
            server.Dispose();
        }
    }

    private static async Task<int> PortAsync(Child child) =>
        int.TryParse(await child.ReadLineAsync(), out var port)
            ? port
            : throw new InvalidOperationException("A server did not print its port.");
}
