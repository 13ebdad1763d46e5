using System.Diagnostics.CodeAnalysis;
using Npgsql;
using Waverless.Cluster;
using Waverless.Transport.Identity;

namespace Waverless.Storage.Postgres;

/// <summary>
/// Loads and compiles the code for the later steps of joining a cluster, on another processor, while the
/// first connection opens. Npgsql's type mappings and the first certificate each take about as long as
/// that connection.
/// </summary>
internal static class JoinWarmup
{
    private static bool s_hasStarted;

    /// <summary>Starts the warm-up. Further calls in the same process do nothing.</summary>
    public static void Start()
    {
        if (Environment.ProcessorCount > 1 && !Interlocked.Exchange(ref s_hasStarted, true))
        {
            new Thread(Run) { IsBackground = true, Name = "Waverless warm-up" }.UnsafeStart();
        }
    }

    [SuppressMessage(
        "Design",
        "CA1031:Do not catch general exception types",
        Justification = "The join runs the same code and reports the failure."
    )]
    private static void Run()
    {
        try
        {
            _ = new NpgsqlParameter<string[]> { TypedValue = [] }.DataTypeName;
            using var authority = ClusterAuthority.Create("warm-up");
            authority.Issue("warm-up", new NodeId(1)).Certificate.Dispose();
        }
        catch (Exception)
        {
            // The results are not used.
        }
    }
}
