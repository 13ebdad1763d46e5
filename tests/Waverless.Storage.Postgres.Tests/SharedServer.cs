using Npgsql;

[assembly: AssemblyFixture(typeof(Waverless.Storage.Postgres.SharedServer))]

namespace Waverless.Storage.Postgres;

/// <summary>
/// One server for all tests that need no failures of the database. Each test uses its own schema.
/// </summary>
public sealed class SharedServer : IDisposable
{
    private static readonly Lock Gate = new();
    private static PostgresServer? _server;
    private static int _schemas;

    /// <summary>The server. Skips the test without PostgreSQL.</summary>
    internal static PostgresServer Server
    {
        get
        {
            Assert.SkipWhen(
                PostgresServer.MissingReason is not null,
                PostgresServer.MissingReason ?? ""
            );
            lock (Gate)
            {
                return _server ??= PostgresServer.Start("fsync=off");
            }
        }
    }

    /// <summary>Returns a name that no schema, database or role of the server has.</summary>
    internal static string NewName() => $"n{Interlocked.Increment(ref _schemas)}";

    /// <summary>Creates an empty database. Returns its name and its connection string.</summary>
    internal static async Task<(string Name, string ConnectionString)> NewDatabaseAsync()
    {
        var name = NewName();
        await SqlDatabase.RunAsync(Server.ConnectionString, $"CREATE DATABASE {name}");
        return (name, $"{Server.ConnectionString};Database={name}");
    }

    /// <summary>Creates a role without any rights, and returns its name.</summary>
    internal static async Task<string> NewRoleAsync()
    {
        var name = NewName();
        await SqlDatabase.RunAsync(Server.ConnectionString, $"CREATE ROLE {name} LOGIN");
        return name;
    }

    /// <summary>Returns the connection string of a new, empty schema.</summary>
    internal static string NewSchema()
    {
        var server = Server.ConnectionString;
        var schema = $"s{Interlocked.Increment(ref _schemas)}";
        using var connection = new NpgsqlConnection(server);
        connection.Open();
        using var command = new NpgsqlCommand($"CREATE SCHEMA {schema}", connection);
        command.ExecuteNonQuery();
        return $"{server};Search Path={schema}";
    }

    public void Dispose()
    {
        lock (Gate)
        {
            _server?.Dispose();
            _server = null;
        }
    }
}
