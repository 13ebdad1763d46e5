using System.Diagnostics;
using System.Text.Json;

namespace Scorecard.Rows;

/// <summary>A process of workerd that serves one worker on a free port.</summary>
internal sealed class Workerd(Process process, int port) : IDisposable
{
    public static string? Missing => EchoProcess.Missing("workerd");

    public int Port => port;

    /// <param name="folder">Folder for the configuration and the objects.</param>
    /// <param name="source">The worker.</param>
    /// <param name="hasCounters">Whether it exports <c>Counter</c> for <c>env.COUNTERS</c>.</param>
    public static async Task<Workerd> StartAsync(
        string folder,
        string source,
        bool hasCounters = false
    )
    {
        const string Counters = """
            bindings = [(name = "COUNTERS", durableObjectNamespace = "Counter")],
            durableObjectNamespaces = [(className = "Counter", uniqueKey = "counter", enableSql = true)],
            durableObjectStorage = (localDisk = "objects"),
            """;
        var objects = Directory.CreateDirectory(Path.Combine(folder, "objects")).FullName;
        var configuration = Path.Combine(folder, "config.capnp");
        await File.WriteAllTextAsync(Path.Combine(folder, "worker.js"), source);
        await File.WriteAllTextAsync(
            configuration,
            $"""
            using Workerd = import "/workerd/workerd.capnp";
            const config :Workerd.Config = (
              services = [
                (name = "main", worker = ({(hasCounters ? Counters : "")}
                  modules = [(name = "main", esModule = embed "worker.js")],
                  compatibilityDate = "2026-01-01")),
                (name = "objects", disk = (writable = true))],
              sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "main")]
            );
            """
        );
        string[] arguments =
        [
            "serve",
            configuration,
            "--control-fd=1",
            $"--directory-path=objects={objects}",
        ];
        var process = Process.Start(
            new ProcessStartInfo("workerd", arguments) { RedirectStandardOutput = true }
        )!;
        var line =
            await process.StandardOutput.ReadLineAsync()
            ?? throw new InvalidOperationException("workerd has ended before it listened.");
        using var listening = JsonDocument.Parse(line);
        return new(process, listening.RootElement.GetProperty("port").GetInt32());
    }

    public void Dispose()
    {
        process.Kill(entireProcessTree: true);
        process.WaitForExit();
        process.Dispose();
    }
}
