using System.Runtime.InteropServices;
using ClusterSample;

// Without arguments: starts a cluster of processes on this machine and runs it until Ctrl+C.
// --postgres [CONNECTION_STRING]: keeps the data in PostgreSQL, by default in a temporary server.
// --check: checks the guarantees of a cluster, and exits with 0 if all of them hold.
// --workers N: number of workers. --transport quic|tcp: transport between nodes.
// --data D [--node N] [--file F] [--code 1|2|3]: runs one node. The sample itself passes these options.
if (!Arguments.TryParse(args, out var arguments, out var complaint))
{
    await Console.Error.WriteLineAsync(complaint);
    await Console.Error.WriteLineAsync(Arguments.Usage);
    return 2;
}

if (arguments.IsNode)
{
    await NodeProcess.RunAsync(arguments);
    return 0;
}

if (
    arguments.Postgres is { } database
    && await PostgresCluster.FindObstacleAsync(database) is { } obstacle
)
{
    await Console.Error.WriteLineAsync(obstacle);
    return 2;
}

await using LocalCluster cluster = arguments.Postgres is null
    ? new FileCluster(arguments)
    : new PostgresCluster(arguments);
await cluster.StartAsync();
cluster.Describe(Console.Out);
if (arguments.Check)
{
    return await ClusterCheck.RunAsync(cluster) ? 0 : 1;
}

var ended = new TaskCompletionSource();
using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
Console.WriteLine("Ctrl+C ends all of them.");
await ended.Task;
return 0;

void End(PosixSignalContext signal)
{
    signal.Cancel = true;
    ended.TrySetResult();
}
