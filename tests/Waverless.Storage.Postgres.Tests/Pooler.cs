using System.Diagnostics;

namespace Waverless.Storage.Postgres;

/// <summary>PgBouncer in transaction mode, in front of the shared server.</summary>
internal sealed class Pooler(Process process, string connectionString) : IDisposable
{
    private const string Program = "/usr/sbin/pgbouncer";

    public string ConnectionString => connectionString;

    public static async Task<Pooler> StartAsync(string database, int size = 20)
    {
        Assert.SkipUnless(
            File.Exists(Program),
            "PgBouncer is not installed. On Debian: apt-get install pgbouncer"
        );
        var server = SharedServer.Server;

        // The port only names a socket in the server's folder.
        var port =
            10_000 + int.Parse(database[1..], System.Globalization.CultureInfo.InvariantCulture);
        var settings = Path.Combine(server.Folder, $"{database}.ini");
        await File.WriteAllTextAsync(
            settings,
            $"""
            [databases]
            {database} = host={server.Folder} port={server.Port} user=postgres
            [pgbouncer]
            unix_socket_dir = {server.Folder}
            listen_port = {port}
            auth_type = any
            pool_mode = transaction
            default_pool_size = {size}
            """,
            TestContext.Current.CancellationToken
        );
        string[] user = Environment.IsPrivilegedProcess ? ["-u", "nobody"] : [];
        var pooler = new Pooler(
            Process.Start(Program, ["-q", .. user, settings]),
            $"{server.ConnectionString};Port={port};Database={database}"
        );
        await Eventually.HoldsAsync(() =>
            File.Exists(Path.Combine(server.Folder, $".s.PGSQL.{port}"))
        );
        return pooler;
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
