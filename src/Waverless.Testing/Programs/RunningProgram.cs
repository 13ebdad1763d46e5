using System.Diagnostics;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Waverless.Testing.Programs;

/// <summary>
/// Runs the entry point of an application in the process of the test, and changes the services of
/// the host that the application builds. Like <c>WebApplicationFactory</c>, this class finds the
/// host through the diagnostic events that .NET raises when a host is built.
/// </summary>
internal sealed class RunningProgram
    : IObserver<DiagnosticListener>,
        IObserver<KeyValuePair<string, object?>>,
        IDisposable
{
    // Several programs can run at the same time. Each program handles only the diagnostic events
    // that its own code raises.
    private static readonly AsyncLocal<RunningProgram?> _current = new();

    private readonly Assembly _assembly;
    private readonly Action<IServiceCollection> _configure;
    private readonly TaskCompletionSource<IHost> _built = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _ended = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private IDisposable? _events;
    private IHost? _host;

    private RunningProgram(Assembly assembly, Action<IServiceCollection> configure) =>
        (_assembly, _configure) = (assembly, configure);

    /// <summary>Host of the application.</summary>
    public IHost Host => _host!;

    /// <summary>Completes when the entry point has returned. Fails if it has thrown.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Runs an application until its host has started.</summary>
    /// <param name="assembly">Assembly with the entry point.</param>
    /// <param name="configure">Changes the services after the application has added its own.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">
    /// The assembly has no entry point, or the application has ended without a host.
    /// </exception>
    public static async Task<RunningProgram> StartAsync(
        Assembly assembly,
        Action<IServiceCollection> configure,
        CancellationToken ct
    )
    {
        var entry =
            assembly.EntryPoint
            ?? throw new InvalidOperationException(
                $"The assembly '{assembly.GetName().Name}' has no entry point. Use a type of the "
                    + "application's project, usually Program."
            );
        var program = new RunningProgram(assembly, configure);
        var listening = DiagnosticListener.AllListeners.Subscribe(program);
        var thread = new Thread(() => program.Run(entry)) { IsBackground = true };
        thread.Start();
        try
        {
            var host = program._host = await program._built.Task.WaitAsync(ct);
            var started = new TaskCompletionSource();
            await using var registration = host
                .Services.GetRequiredService<IHostApplicationLifetime>()
                .ApplicationStarted.Register(started.SetResult);
            await (await Task.WhenAny(started.Task, program.Ended).WaitAsync(ct));
            return started.Task.IsCompleted ? program : throw program.NotStarted();
        }
        finally
        {
            listening.Dispose();
            program.Dispose();
        }
    }

    public void OnNext(DiagnosticListener value)
    {
        if (_current.Value == this && value.Name == "Microsoft.Extensions.Hosting")
        {
            _events = value.Subscribe(this);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (_current.Value != this)
        {
            return;
        }

        switch (value)
        {
            case { Key: "HostBuilding", Value: IHostBuilder builder }:
                builder.ConfigureServices(_configure);
                break;
            case { Key: "HostBuilt", Value: IHost host }:
                _built.TrySetResult(host);
                break;
        }
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    public void Dispose() => _events?.Dispose();

    private void Run(MethodInfo entry)
    {
        _current.Value = this;
        try
        {
            // WebApplicationFactory passes the same arguments.
            string[] arguments =
            [
                "--environment=Development",
                $"--contentRoot={AppContext.BaseDirectory}",
                $"--applicationName={_assembly.GetName().Name}",
            ];
            entry.Invoke(null, entry.GetParameters().Length == 0 ? [] : [arguments]);
            _ended.TrySetResult();
            _built.TrySetException(NotStarted());
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            var cause = failure is TargetInvocationException { InnerException: { } inner }
                ? inner
                : failure;
            _ended.TrySetException(cause);
            _built.TrySetException(cause);
        }
    }

    private InvalidOperationException NotStarted() =>
        new(
            $"The application '{_assembly.GetName().Name}' exited before its host started. The "
                + "entry point must build a host and run it."
        );
}
