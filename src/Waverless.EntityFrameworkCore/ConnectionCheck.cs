using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Npgsql;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure;
using Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure.Internal;
using Npgsql.EntityFrameworkCore.PostgreSQL.Storage.Internal;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Sql;
using Verdicts = System.Collections.Concurrent.ConcurrentDictionary<string, string?>;

namespace Waverless.EntityFrameworkCore;

/// <summary>
/// Checks that the function's connection can replace the connection of a context. Thread-safe.
/// </summary>
[SuppressMessage(
    "Usage",
    "EF1001",
    Justification = "No other API returns the data source of a context."
)]
internal sealed class ConnectionCheck
{
    private const string Identify = """
        SELECT format('database %s, user %s, schemas %s, server started at %s',
            current_database(), session_user, current_schemas(false),
            extract(epoch FROM pg_postmaster_start_time()))
        """;

    private const string Fix =
        "Register one NpgsqlDataSource with these settings, and use it for both UsePostgres and UseNpgsql. "
        + "The node commits there, so its role needs all rights on the wv_ tables. Set a role with "
        + "'Options=-c role=NAME', because a pool resets what an initializer sets. Register a read-only "
        + "context, or one that commits separately, with AddDbContext.";

    // For each data source and session, the parameter that functions lack, or null.
    private readonly ConditionalWeakTable<object, Verdicts> _compared = [];
    private volatile Accepted? _last;

    /// <summary>Returns why a context needs its own connection. Null if it does not.</summary>
    public string? FindObstacle(DbContext context, FunctionDatabase database)
    {
        var source = context.GetService<INpgsqlRelationalConnection>().DataSource;
        var options = context
            .GetService<IDbContextOptions>()
            .FindExtension<NpgsqlOptionsExtension>()!;
        var text = SkippedInterceptors.CanChangeConnection(context)
            ? context.Database.GetDbConnection().ConnectionString
            : context.Database.GetConnectionString();
        if (
            string.IsNullOrEmpty(text)
            || options.Connection == database.GetConnection()
            || (
                options.Connection is null
                && _last is { } last
                && last.Source == source
                && last.Text == text
            )
        )
        {
            return null;
        }

        // Entity Framework Core also creates a data source for the enums and plugins of a context.
        var isForeign =
            options.Connection is not null
            || options.DataSourceBuilderAction is not null
            || (
                source is not null
                && options.ConnectionString is null
                && !database.Sources.IsOfFunctions(source)
            );
        var own = new NpgsqlConnectionStringBuilder(text);
        var obstacle =
            FindLostCode(context, database, options, own, isForeign)
            ?? Describe(ConnectionSettings.FindLostInDriver(own, database.Sources.Settings))
            ?? CompareSessions(context, database, own, isForeign ? source : null);
        if (obstacle is null && options.Connection is null)
        {
            _last = new(source, text);
        }

        return obstacle;
    }

    private static string? Describe(string? setting) =>
        setting is null
            ? null
            : $"its connection sets '{setting}', and the connection of functions has another value. {Fix}";

    /// <summary>Checks the callbacks of a data source, whose effects cannot be compared.</summary>
    private static string? FindLostCode(
        DbContext context,
        FunctionDatabase database,
        NpgsqlOptionsExtension options,
        NpgsqlConnectionStringBuilder own,
        bool isForeign
    )
    {
        if (
            !database.Sources.HasUserCode
            && (
                options.DataSourceBuilderAction is not null
                || context.GetService<IEnumerable<INpgsqlDataSourceConfigurationPlugin>>().Any()
            )
        )
        {
            return $"the connection of functions lacks its ConfigureDataSource or its plugins. {Fix}";
        }

        // Otherwise, Npgsql itself discards what an initializer has set.
        var keepsSession =
            own is { NoResetOnClose: true } or { Pooling: false } or { Multiplexing: true }
            || options.Connection is { State: ConnectionState.Open };
        return isForeign && (keepsSession || database.NeedsSharedSource)
            ? $"it has its own data source or connection, whose settings would not apply. {Fix}"
            : null;
    }

    private static string IdentityOf(DbConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = Identify;
        return (string)command.ExecuteScalar()!;
    }

    /// <summary>Asks the server, which can have several addresses, such as that of a pooler.</summary>
    private string? CompareSessions(
        DbContext context,
        FunctionDatabase database,
        NpgsqlConnectionStringBuilder own,
        DbDataSource? foreign
    )
    {
        var key = ConnectionSettings.SessionOf(own);
        if (foreign is null && key == ConnectionSettings.SessionOf(database.Sources.Settings))
        {
            return null;
        }

        var known = _compared.GetOrCreateValue(foreign ?? (object)this);
        if (known.TryGetValue(key, out var lost))
        {
            return Describe(lost);
        }

        var expected = IdentityOf(database.Begin().Connection!);
        using var outside = DataSources.SuppressAmbientTransaction();

        // Only a new connection shows what an initializer sets.
        (foreign as NpgsqlDataSource)?.Clear();
        context.Database.OpenConnection();
        var actual = IdentityOf(context.Database.GetDbConnection());
        var session = ConnectionSettings.ReadSession(context.Database.GetDbConnection(), own);
        context.Database.CloseConnection();

        // The function can already have changed its own connection, so another one is compared.
        lost = session
            .Find(one => !ConnectionSettings.Has(database.Sources.Node, one.Name, one.Value))
            .Name;
        return lost is null && actual != expected
            ? $"it connects to ({actual}), but functions connect to ({expected}). Use the "
                + "connection of UsePostgres, or register the context with AddDbContext to "
                + "commit it separately."
            : Describe(known.GetOrAdd(key, lost));
    }

    private sealed record Accepted(DbDataSource? Source, string Text);
}
