using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Json;
using Waverless.Cluster;
using Waverless.Hosting.Threads;
using Waverless.Nodes;
using Waverless.Scheduling.Warming;

namespace Waverless.Hosting.Views;

/// <summary>Writes this node's name, version, roles, resource usage and load.</summary>
internal sealed class NodeDetails(
    Node node,
    GuestThreads threads,
    NodeFolders folders,
    ProcessMeter meter
)
{
    /// <summary>Version of Waverless, without the commit hash.</summary>
    public static string Version { get; } =
        typeof(Node)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0]
        ?? "0";

    /// <summary>Free and total bytes of the disk that contains the data. Null if unknown.</summary>
    public (long Free, long All)? Disk
    {
        get
        {
            try
            {
                var disk = new DriveInfo(folders.OnDisk);
                return (disk.AvailableFreeSpace, disk.TotalSize);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return null;
            }
        }
    }

    /// <summary>Writes the members of the node's JSON object.</summary>
    public void Write(Utf8JsonWriter json)
    {
        var profile = node.Cluster?.Members.Local.Profile;
        json.WriteNumber("node", node.Id.Value);
        json.WriteString("name", Environment.MachineName);
        json.WriteString("state", "alive");
        NodeRolesJson.Write(json, profile?.Roles ?? NodeRoles.All);
        json.WriteString("version", Version);
        json.WriteString("runtime", RuntimeInformation.FrameworkDescription);
        json.WriteString("startedAt", Utc(node.Runs.StartedAt));
        if (profile?.HttpAddress is { } http)
        {
            json.WriteString("http", http);
        }

        WriteUsage(json);
        WriteLoad(json);
    }

    /// <summary>Formats a time as the management API returns it.</summary>
    public static string Utc(DateTimeOffset moment) =>
        moment.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    private void WriteUsage(Utf8JsonWriter json)
    {
        var used = meter.Read();
        json.WriteNumber("cpu", Math.Round(used.Cpu, 4));
        json.WriteNumber("processors", Environment.ProcessorCount);
        json.WriteNumber("memoryBytes", used.MemoryBytes);
        if (MemoryLimit.Bytes is { } limit)
        {
            json.WriteNumber("memoryLimitBytes", limit);
        }

        if (Disk is { } disk)
        {
            json.WriteNumber("diskFreeBytes", disk.Free);
        }
    }

    private void WriteLoad(Utf8JsonWriter json)
    {
        var apps = node.Catalog.Current.Apps.Values;
        var gates = apps.SelectMany(app => app.Functions.Values.Select(function => function.Gate))
            .Distinct()
            .ToList();
        json.WriteStartObject("load");
        json.WriteNumber("active", gates.Sum(gate => gate.Active));
        json.WriteNumber("queued", gates.Sum(gate => gate.Waiting));
        json.WriteNumber("slots", threads.Slots);
        json.WriteEndObject();
        json.WriteNumber("warmInstances", apps.Sum(app => app.Warmth.Instances));
    }
}
