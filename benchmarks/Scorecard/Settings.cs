using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Hosting;

namespace Scorecard;

/// <summary>The host of the README, and the rows that differ from its defaults.</summary>
internal static class Settings
{
    private const string Unsynced = "Durability Process";

    private static readonly (string Part, string Setting)[] ByName =
    [
        ("beside-", Unsynced),
        ("workflow-waiting", Unsynced),
        ("postgres", "UsePostgres"),
        ("mariadb", "UseDbContextStorage"),
        ("partitions", "PartitionBy"),
        ("three-hosts", "PartitionBy"),
        ("shared-rate", "a limit"),
        ("postgres-table", "a table"),
        ("longchain-atomic", "commit: atomic"),
        ("batch-window", "Batch"),
        ("event-concurrency", "Concurrency"),
        ("fair-rate", "fairness keys and a limit"),
        ("small-tenant", "fairness keys"),
        ("tenant-bytes", "UseTenants"),
        ("search-page", "AddSearchIndex and UseTenants"),
        ("direct-http", "call: direct"),
        ("telemetry", "exporters, and a baseline without /metrics"),
        ("guest-snapshot", "a snapshot"),
        ("checkpoint", "a checkpoint"),
        ("standby", "a standby process"),
        ("tcp", "TCP"),
    ];

    /// <summary>Returns the settings of a row that are not the default. Empty if there are none.</summary>
    /// <param name="row">Name of the row.</param>
    /// <param name="hasUnsyncedNode">Whether the row has started such a node in this process.</param>
    public static string Of(string row, bool hasUnsyncedNode)
    {
        var settings = ByName
            .Where(one => row.Contains(one.Part, StringComparison.OrdinalIgnoreCase))
            .Select(one => one.Setting)
            .ToList();

        // A database syncs its commits with either durability.
        if (
            hasUnsyncedNode
            && !settings.Exists(one => one is "UsePostgres" or "UseDbContextStorage")
        )
        {
            settings.Add(Unsynced);
        }

        return string.Join(", ", settings.Distinct());
    }

    /// <summary>Builds a web host, whose route for metrics makes the node record them.</summary>
    public static IHost BuildWebHost(Action<IHostApplicationBuilder> configure)
    {
        var builder = WebApplication.CreateBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory }
        );
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        configure(builder);
        var app = builder.Build();
        app.MapWaverless();
        return app;
    }
}
