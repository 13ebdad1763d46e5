using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Timers;

namespace Waverless.Testing.JobMethods;

/// <summary>The base of tests with a host that has the jobs of <see cref="IScanner"/>.</summary>
public abstract class JobHost : IAsyncLifetime
{
    protected Runs Runs { get; } = new();

    protected WaverlessTestHost Host { get; private set; } = null!;

    protected IJobs Jobs => Host.Services.GetRequiredService<IJobs>();

    protected ITimers Timers => Host.Services.GetRequiredKeyedService<ITimers>("jobs");

    public async ValueTask InitializeAsync() =>
        Host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(Runs);
            waverless.Services.AddSingleton<IScanner, Scanner>();
            waverless.Services.AddScoped<IShelf, Shelf>();
            waverless.AddIScanner().AddScanner().AddIShelf();
            Configure(waverless);
        });

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected virtual void Configure(IWaverlessBuilder waverless) { }

    protected async Task<Job> FindAsync(string id) => (await Jobs.FindAsync(id))!;

    /// <summary>Returns a job after all due work has run.</summary>
    protected async Task<Job> RunAsync(string id)
    {
        await Host.RunUntilIdleAsync();
        return await FindAsync(id);
    }

    /// <summary>Returns the error of a job that fails within a time.</summary>
    protected async Task<string> FailAsync(string id, TimeSpan within = default)
    {
        await Assert.ThrowsAsync<FailedEventsException>(() => Host.AdvanceAsync(within));
        var job = await FindAsync(id);
        Assert.Equal(JobState.Failed, job.State);
        return job.Error!;
    }
}
