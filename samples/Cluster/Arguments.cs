using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace ClusterSample;

/// <summary>The parsed command line.</summary>
internal sealed record Arguments
{
    public const string Usage =
        "usage: Cluster [--postgres [CONNECTION_STRING]] [--check] [--kills COUNT] [--workers 1..20] "
        + "[--transport automatic|quic|tcp]";

    public bool Check { get; private set; }

    public int Workers { get; private set; } = 3;

    public string Transport { get; private set; } = "automatic";

    /// <summary>Number of hosts that the check kills in a cluster with PostgreSQL.</summary>
    public int Kills { get; private set; } = 3;

    /// <summary>
    /// Connection string of the database that contains the cluster's data. Empty for a temporary
    /// server, null for a cluster without PostgreSQL.
    /// </summary>
    public string? Postgres { get; private set; }

    /// <summary>Whether this process runs a node. Otherwise it starts the nodes.</summary>
    public bool IsNode => Data.Length > 0;

    /// <summary>Data folder of the node.</summary>
    public string Data { get; private set; } = "";

    /// <summary>Id of the node. Null if it is assigned when the node joins.</summary>
    public uint? Node { get; private set; }

    /// <summary>Version of the node's <see cref="NewsApp"/>.</summary>
    public int Code { get; private set; } = 1;

    /// <summary>Path of the cluster file. Null if the node joins a cluster without it.</summary>
    public string? File { get; private set; }

    /// <summary>Folder to which the Orders app on all nodes writes its mails.</summary>
    public string Mails => Path.Combine(Path.GetDirectoryName(Path.GetFullPath(Data))!, "mails");

    public static bool TryParse(
        string[] args,
        out Arguments arguments,
        [NotNullWhen(false)] out string? complaint
    )
    {
        arguments = new Arguments();
        for (var i = 0; i < args.Length; i++)
        {
            var option = args[i];
            var next = i + 1 < args.Length ? args[i + 1] : "--";
            var value = next.StartsWith("--", StringComparison.Ordinal) ? "" : args[++i];
            if (!arguments.TryTake(option, value))
            {
                complaint = $"Unknown option or invalid value: {option} {value}";
                return false;
            }
        }

        complaint = null;
        return true;
    }

    private bool TryTake(string option, string value)
    {
        switch (option)
        {
            case "--check":
                Check = true;
                return value.Length == 0;
            case "--postgres":
                Postgres = value;
                return true;
            case "--workers":
                Workers = Number(value);
                return Workers is >= 1 and <= 20;
            case "--kills":
                Kills = Number(value);
                return Kills > 0;
            case "--transport":
                Transport = value;
                return value is "automatic" or "quic" or "tcp";
            case "--node":
                Node = (uint)Number(value);
                return Node > 0;
            case "--code":
                Code = Number(value);
                return Code is 1 or 2 or 3;
            case "--file":
                File = value;
                return value.Length > 0;
            case "--data":
                Data = value;
                return value.Length > 0;
            default:
                return false;
        }
    }

    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
}
