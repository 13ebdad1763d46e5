using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Shared;

namespace Scorecard.Rows;

/// <summary>A benchmark of nodes whose data is in PostgreSQL.</summary>
internal abstract class PostgresRow(string name) : IRow
{
    public string Name => name;

    public virtual bool IsLong => false;

    public string? Missing => PostgresServer.MissingReason;

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var server = PostgresServer.Start("shared_buffers=512MB", "max_wal_size=4GB");
        using var data = new TemporaryFolder();
        return [await MeasureAsync(server.ConnectionString, data)];
    }

    protected abstract Task<Line> MeasureAsync(string database, TemporaryFolder data);

    protected static Task<BenchmarkNode> StartAsync(
        string database,
        TemporaryFolder data,
        string name = "node",
        Action<IWaverlessBuilder>? configure = null
    ) =>
        BenchmarkNode.StartAsync(
            data.At(name),
            waverless =>
            {
                waverless.UsePostgres(database);
                configure?.Invoke(waverless);
            }
        );
}
