using System.Globalization;

namespace Waverless.ClusterProcesses;

/// <summary>Settings that .ci/deep passes by environment variables.</summary>
internal static class Settings
{
    /// <summary>Number of times that a node is killed, and that one is frozen.</summary>
    public static int Rounds => Get("WAVERLESS_CLUSTER_ROUNDS", 1);

    /// <summary>Number of times that a host with its data in PostgreSQL is killed.</summary>
    public static int Kills => Get("WAVERLESS_CLUSTER_KILLS", DeepRun.Choose(2, 5));

    /// <summary>Number of deployments under load.</summary>
    public static int Redeploys => Get("WAVERLESS_CLUSTER_REDEPLOYS", DeepRun.Choose(10, 50));

    /// <summary>Duration of the overload in seconds.</summary>
    public static int OverloadSeconds => Get("WAVERLESS_CLUSTER_OVERLOAD", DeepRun.Choose(1, 3));

    private static int Get(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : otherwise;
}
