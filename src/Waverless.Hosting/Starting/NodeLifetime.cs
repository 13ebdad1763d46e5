using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Waverless.Hosting;

/// <summary>Decides when the node starts among the hosted services.</summary>
internal sealed class NodeLifetime : IHostedLifecycleService
{
    private readonly IServiceProvider _services;
    private readonly DeferredStart _start;
    private NodeRun? _run;

    // Stays false without a host, if the program calls only IHostedService.StartAsync.
    private bool _canPostpone;

    public NodeLifetime(IServiceProvider services, DeferredStart start)
    {
        (_services, _start) = (services, start);
        start.WhenJoined(() => _run = services.GetRequiredService<NodeRun>());
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _canPostpone = true;
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (!_canPostpone || _start.Node is not null)
        {
            return RunAsync();
        }

        _start.Postpone(RunAsync);
        return Task.CompletedTask;

        async Task RunAsync() =>
            await _services
                .GetRequiredService<NodeRun>()
                .StartAsync(cancellationToken)
                .ConfigureAwait(false);
    }

    public Task StartedAsync(CancellationToken cancellationToken) => _start.ResumeAsync();

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) =>
        _run?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
