using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Shared;

namespace OrdersInSql;

/// <summary>A temporary PostgreSQL server with a database for each test.</summary>
public sealed class TestDatabases : IDisposable
{
    private readonly PostgresServer? _server = PostgresServer.MissingReason is null
        ? PostgresServer.Start("fsync=off")
        : null;

    /// <summary>Creates a database, and returns a callback that makes the application use it.</summary>
    public async Task<Action<IServiceCollection>> CreateAsync()
    {
        Assert.SkipWhen(_server is null, PostgresServer.MissingReason ?? "");
        var name = $"shop_{Guid.NewGuid():N}";
        await using var server = NpgsqlDataSource.Create(_server.ConnectionString);
        await using var create = server.CreateCommand($"CREATE DATABASE {name}");
        await create.ExecuteNonQueryAsync();
        return services =>
            services.AddSingleton(_ =>
                NpgsqlDataSource.Create($"{_server.ConnectionString};Database={name}")
            );
    }

    public void Dispose() => _server?.Dispose();
}
