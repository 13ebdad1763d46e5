using System.Text.Json;
using Npgsql;
using Waverless.Shared;

namespace ClusterSample;

/// <summary>
/// A cluster whose data is in PostgreSQL. Its hosts have nothing in common but the connection
/// string, and any of them can be lost.
/// </summary>
internal sealed class PostgresCluster : LocalCluster
{
    /// <summary>The temporary server. Null if the cluster uses an existing database.</summary>
    private readonly PostgresServer? _server;
    private readonly string _connectionString;

    public PostgresCluster(Arguments arguments)
        : base(arguments)
    {
        _server = arguments.Postgres is { Length: > 0 } ? null : PostgresServer.Start();
        _connectionString = _server?.ConnectionString ?? arguments.Postgres!;
        Http = new HttpClient(new LoadBalancer(this))
        {
            BaseAddress = new Uri("http://cluster"),
            Timeout = TimeSpan.FromMinutes(3),
        };
    }

    /// <summary>Sends requests to any host that can answer them.</summary>
    public HttpClient Http { get; }

    /// <summary>Returns why the cluster cannot start. Null if it can.</summary>
    /// <param name="connectionString">The database. Empty for a temporary server.</param>
    public static async Task<string?> FindObstacleAsync(string connectionString)
    {
        if (connectionString.Length == 0)
        {
            return PostgresServer.MissingReason is { } why
                ? $"{why}. To use another server, pass its connection string after --postgres."
                : null;
        }

        try
        {
            await using var connection = new NpgsqlConnection(connectionString);
            await connection.OpenAsync();
            return null;
        }
        catch (Exception e) when (e is ArgumentException or NpgsqlException)
        {
            return $"The database cannot be used: {e.Message}";
        }
    }

    public override Task StartAsync() =>
        Task.WhenAll(Enumerable.Range(0, Arguments.Workers).Select(_ => AddAsync()));

    /// <summary>Starts another host.</summary>
    /// <param name="code">Version of its code. 2 changes <see cref="NewsApp"/>, and 3 the desk.</param>
    public Task AddAsync(int code = 1) =>
        AddAsync(
            new ChildNode([
                "--postgres",
                _connectionString,
                "--data",
                Path.Combine(Folder, "hosts"),
                "--transport",
                Arguments.Transport,
                "--code",
                $"{code}",
            ])
        );

    /// <summary>Returns the host that owns the data of an app.</summary>
    public async Task<ChildNode> OwnerOfAsync(string app)
    {
        for (var tries = 0; ; tries++)
        {
            var answer = await Http.GetStringAsync(
                $"/_waverless/api/v1/cluster/placement?app={app}"
            );
            using var placement = JsonDocument.Parse(answer);
            var owner = placement
                .RootElement.GetProperty("nodes")
                .EnumerateArray()
                .Single(node => node.GetProperty("partitions").GetArrayLength() > 0)
                .GetProperty("node")
                .GetUInt32();
            if (Nodes.TryGetValue(owner, out var host))
            {
                return host;
            }

            // The host that answered has not yet been informed about the new owner.
            Check.Demand(tries < 100, $"{app} still belongs to node {owner}, which has ended");
            await Task.Delay(100);
        }
    }

    public override void Describe(TextWriter output)
    {
        if (_server is not null)
        {
            output.WriteLine($"PostgreSQL: {_connectionString}");
        }

        base.Describe(output);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Http.Dispose();
        _server?.Dispose();
    }
}
