using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Processes;

namespace Scorecard.Rows;

/// <summary>A node with a Java app whose process is stopped before each call.</summary>
internal sealed class JavaStart : IAsyncDisposable
{
    private readonly TemporaryFolder _folder;
    private readonly BenchmarkNode _node;
    private readonly JavaApp _app;

    private JavaStart(TemporaryFolder folder, BenchmarkNode node, JavaApp app) =>
        (_folder, _node, _app) = (folder, node, app);

    /// <summary>Starts the node, and the process by a first call.</summary>
    /// <param name="app">The app.</param>
    /// <param name="isPlain">
    /// Whether a script starts Java, so that the node cannot speed up the start.
    /// </param>
    /// <param name="configure">Changes the options for processes.</param>
    public static async Task<JavaStart> StartAsync(
        JavaApp app,
        bool isPlain,
        Action<ProcessOptions> configure
    )
    {
        var folder = new TemporaryFolder();
        var target = folder.At(app.Name);
        Directory.CreateDirectory(target);
        foreach (var file in Directory.EnumerateFiles(app.Folder))
        {
            File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
        }

        if (isPlain)
        {
            File.Move(Path.Combine(target, "app.jar"), Path.Combine(target, "plain.jar"));
            await File.WriteAllTextAsync(
                Path.Combine(target, "app"),
                "#!/bin/sh\nexec java -jar plain.jar\n"
            );
        }

        var node = await BenchmarkNode.StartAsync(
            folder.At("node"),
            waverless =>
                waverless.AddApps(target).Configure(options => configure(options.Processes))
        );
        var started = new JavaStart(folder, node, app);
        await started.AskAsync();
        return started;
    }

    /// <summary>Waits for a file that the node creates to speed up the next start.</summary>
    public async Task WaitForAsync(string name)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var root = _folder.At("node/processes");
        while (!Directory.EnumerateFiles(root, name, SearchOption.AllDirectories).Any())
        {
            await Task.Delay(20, patience.Token);
        }
    }

    /// <summary>Stops the process.</summary>
    public ValueTask EndAsync() =>
        _node
            .Services.GetRequiredService<Node>()
            .Catalog.Current.Apps[_app.Name]
            .Loaded.TrimAsync(0, CancellationToken.None);

    /// <summary>
    /// Returns the duration in milliseconds of a call that must start the process.
    /// </summary>
    public async Task<double> ColdCallAsync()
    {
        await EndAsync();
        return await AskAsync();
    }

    /// <summary>Returns the duration of a call in milliseconds.</summary>
    public async Task<double> AskAsync()
    {
        var request = new InvocationRequest(
            $"{_app.Name}/{_app.Function}",
            Payload.FromText(_app.Payload)
        );
        var began = Stopwatch.GetTimestamp();
        var result = await _node.Invoker.InvokeAsync(request);
        var elapsed = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        return result.IsCompleted
            ? elapsed
            : throw new InvalidOperationException($"{result.Status}: {result.Error}");
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _folder.Dispose();
    }
}
