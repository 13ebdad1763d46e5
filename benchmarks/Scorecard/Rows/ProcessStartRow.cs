using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Processes.Checkpoints;

namespace Scorecard.Rows;

/// <summary>
/// Duration of a call that must start a process. Baseline: starting it with <c>java -jar</c>.
/// </summary>
internal sealed class ProcessStartRow(JavaApp app, StartMeans means, double bar) : IRow
{
    private const int Rounds = 9;

    public string Name => $"process-start-{app.Name}-{means}";

    public string? Missing =>
        EchoProcess.Missing("java")
        ?? (means == StartMeans.Checkpoint ? CheckpointsMissing() : null);

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        await using var plain = await JavaStart.StartAsync(
            app,
            isPlain: true,
            options => options.Checkpoints = false
        );
        await using var fast = await JavaStart.StartAsync(
            app,
            isPlain: false,
            options =>
            {
                options.Checkpoints = means == StartMeans.Checkpoint;
                options.StopTimeout = TimeSpan.FromMinutes(2);
                if (means == StartMeans.Standby)
                {
                    options.Standby.Add(app.Name);
                }
            }
        );
        await PrepareAsync(fast);
        var rounds = await Comparison.ColdAsync(
            Rounds,
            async () =>
            {
                if (means == StartMeans.Standby)
                {
                    // The node starts the next standby process one second after the previous one
                    // was used.
                    await Task.Delay(TimeSpan.FromSeconds(1));
                    await Task.Delay(TimeSpan.FromMilliseconds(3 * await plain.ColdCallAsync()));
                }

                return await fast.ColdCallAsync();
            },
            plain.ColdCallAsync
        );
        var title = $"cold start {app.Title}, {means}";
        return [Line.From(title, "ms", rounds, Bar.RatioAtMost(bar), "java -jar, first answer")];
    }

    private async Task PrepareAsync(JavaStart fast)
    {
        switch (means)
        {
            case StartMeans.ClassArchive:
                await fast.EndAsync();
                await fast.WaitForAsync("app.jsa");
                break;
            case StartMeans.Checkpoint:
                await fast.WaitForAsync("waverless-outputs");
                await fast.AskAsync();
                break;
        }
    }

    private static string? CheckpointsMissing() =>
        Task.Run(new CriuCheckpointer(NullLogger.Instance).ProbeAsync).Result is { } obstacle
            ? $"CRIU cannot be used: {obstacle}"
            : null;
}
