using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.Cluster;
using Waverless.Hosting.Cluster;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>Selects the connection pools of a node from its options and its host's services.</summary>
internal static partial class DataSourceChoice
{
    /// <exception cref="ClusterSetupException">The options are missing, invalid or contradictory.</exception>
    public static DataSources Choose(
        PostgresOptions options,
        ClusterDeadlines deadlines,
        IServiceProvider services,
        ILogger logger
    )
    {
        var settings = string.IsNullOrWhiteSpace(options.ConnectionString)
            ? null
            : ConnectionString.Parse(options.ConnectionString);
        if (!string.IsNullOrWhiteSpace(options.ConnectionName))
        {
            if (settings is not null || options.FindDataSource is not null)
            {
                throw new ClusterSetupException(
                    "UsePostgres has a connection name, and also "
                        + (
                            settings is null
                                ? "a data source"
                                : "'Waverless:Postgres:ConnectionString'"
                        )
                        + ". Remove one of them."
                );
            }

            if (
                options.DataSourceCallback is null
                && services.GetKeyedService<NpgsqlDataSource>(options.ConnectionName) is { } keyed
            )
            {
                return DataSources.Share(keyed, deadlines);
            }

            settings = ConnectionString.Parse(FindText(options.ConnectionName, services));
        }

        if (options.FindDataSource is { } find)
        {
            return settings is null && options.DataSourceCallback is null
                ? DataSources.Share(find(services), deadlines)
                : throw new ClusterSetupException(
                    "UsePostgres has a data source, and also "
                        + (
                            settings is null
                                ? "ConfigureDataSource"
                                : "'Waverless:Postgres:ConnectionString'"
                        )
                        + ", which would have no effect. Remove one of them."
                );
        }

        if (settings is null)
        {
            return
                options.DataSourceCallback is null
                && services.GetService<NpgsqlDataSource>() is { } only
                ? DataSources.Share(only, deadlines)
                : throw new ClusterSetupException(
                    "'Waverless:Postgres:ConnectionString' is not set; expected a connection string, such "
                        + "as 'Host=db;Username=app;Password=...;Database=app', or an NpgsqlDataSource "
                        + "in the host's services. To use 'ConnectionStrings:NAME', call "
                        + "UsePostgres(\"NAME\")."
                );
        }

        return
            options.DataSourceCallback is null
            && FindEquivalent(settings, services, logger) is { } same
            ? DataSources.Share(same, deadlines)
            : DataSources.Create(settings, deadlines, options.DataSourceCallback);
    }

    // On Kubernetes and App Service, Aspire sets only this form of the name.
    private static string PortableName(string name) => Separators().Replace(name, "_");

    [GeneratedRegex("[^A-Za-z0-9]+|^(?=[0-9])")]
    private static partial Regex Separators();

    // appsettings.json often has an empty placeholder.
    private static bool HasText(string? text) => !string.IsNullOrWhiteSpace(text);

    private static string FindText(string name, IServiceProvider services)
    {
        var all = services.GetService<IConfiguration>()?.GetSection("ConnectionStrings");
        if (Array.Find([all?[name], all?[PortableName(name)]], HasText) is { } text)
        {
            return text;
        }

        var names = string.Join(
            ", ",
            all?.GetChildren().Where(one => HasText(one.Value)).Select(one => $"'{one.Key}'") ?? []
        );
        throw new ClusterSetupException(
            ConnectionString.IsName(name)
                ? $"UsePostgres needs the connection '{name}', but 'ConnectionStrings:{name}' is not set. "
                    + "Set it, or call WithReference for the database in the AppHost of Aspire."
                    + (names.Length > 0 ? $" The host has these connections: {names}." : "")
                : "'Waverless:Postgres:ConnectionName' is not a name in 'ConnectionStrings'. A connection "
                    + "string belongs in 'Waverless:Postgres:ConnectionString'."
        );
    }

    /// <summary>
    /// Returns the host's data source if it has the given settings. Otherwise returns null.
    /// </summary>
    private static NpgsqlDataSource? FindEquivalent(
        NpgsqlConnectionStringBuilder settings,
        IServiceProvider services,
        ILogger logger
    )
    {
        string? reason;
        try
        {
            if (services.GetService<NpgsqlDataSource>() is not { } source)
            {
                return null;
            }

            reason = ConnectionString.AreEquivalent(settings, new(source.ConnectionString))
                ? DataSources.NotSharedReason(source)
                : "its connection string differs from the one that UsePostgres has";
            if (reason is null)
            {
                return source;
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The message may quote a connection string with its password.
            reason = $"creating it threw {e.GetType().Name}";
        }

        PostgresLogMessages.DataSourceNotUsed(logger, reason);
        return null;
    }
}
