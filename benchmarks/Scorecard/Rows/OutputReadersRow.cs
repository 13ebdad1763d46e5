using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Outputs;
using Waverless.Runtime;

namespace Scorecard.Rows;

/// <summary>Counts the database's transactions while readers on two hosts wait for 1,000 jobs.</summary>
internal sealed class OutputReadersRow() : PostgresRow("output-readers")
{
    private const int Readers = 1000;

    // PostgreSQL publishes the counts of an idle connection after up to 10 seconds.
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(12);

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        await using var first = await StartAsync(database, data, "first", Configure);
        await using var second = await StartAsync(database, data, "second", Configure);
        var jobs = first.Services.GetRequiredService<IJobs>();
        var flow = first.Services.GetRequiredService<IFlowControl>();
        await flow.PauseAsync(FlowTarget.ForApp("app"));
        var ids = await Task.WhenAll(
            Enumerable.Range(0, Readers).Select(_ => jobs.EnqueueAsync("app/write").AsTask())
        );
        var idle = await MeasureRateAsync(database);
        var reading = Task.WhenAll(
            ids.Select(
                (id, index) =>
                    (index % 2 == 0 ? first : second)
                        .Services.GetRequiredService<IWorkOutputs>()
                        .OfJob(id)
                        .FollowAsync()
                        .CountAsync()
                        .AsTask()
            )
        );
        var waiting = await MeasureRateAsync(database);
        var errors = reading.IsCompleted ? 1 : 0;
        await flow.ResumeAsync(FlowTarget.ForApp("app"));
        errors += (await reading.WaitAsync(TimeSpan.FromMinutes(2))).Count(items => items != 2);
        return new(
            "PostgreSQL, transactions, 1,000 waiting readers",
            "/s",
            waiting,
            idle,
            waiting / idle,
            Bar.RatioAtMost(1.2),
            "the same two hosts without readers",
            errors
        );
    }

    private static void Configure(IWaverlessBuilder waverless) =>
        waverless.AddFunction(
            "app/write",
            (FunctionContext job) => job.AppendOutput("done"),
            f => f.OnMessage()
        );

    private static async Task<double> MeasureRateAsync(string database)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var count = source.CreateCommand(
            "select xact_commit + xact_rollback from pg_stat_database where datname = current_database()"
        );
        await Task.Delay(Wait);
        var before = (long)(await count.ExecuteScalarAsync())!;
        await Task.Delay(Wait);
        return ((long)(await count.ExecuteScalarAsync())! - before) / Wait.TotalSeconds;
    }
}
