using System.Globalization;
using System.Net.Quic;
using System.Net.Sockets;
using System.Reflection;
using Waverless.Hosting.Views;
using Waverless.Processes.Starting;

namespace Waverless.Hosting.Checks;

/// <summary>Checks the machine that the node runs on: .NET runtime, QUIC, CRIU and disk.</summary>
internal sealed class MachineChecks(NodeFolders folders, NodeDetails facts, TimeProvider time)
{
    private const int FlushesMeasured = 5;
    private const double DiskShareMin = 0.05;
    private static readonly TimeSpan SlowFlush = TimeSpan.FromMilliseconds(20);

    /// <summary>Version of .NET that this build was compiled with.</summary>
    private static readonly string? BuildRuntime = typeof(MachineChecks)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .FirstOrDefault(metadata => metadata.Key == "RuntimeVersion")
        ?.Value;

    public IEnumerable<Finding> RunAll()
    {
        yield return CheckRuntime();
        yield return CheckQuic();
        yield return CheckCriu();
        yield return CheckFlush(folders.Root, time);
        if (facts.Disk is { } disk)
        {
            yield return CheckDiskSpace(disk.Free, disk.All);
        }
    }

    public static Finding CheckRuntime() => CheckRuntime(Environment.Version, BuildRuntime);

    public static Finding CheckRuntime(Version runs, string? built) =>
        Version.TryParse(built, out var expected) && runs < expected
            ? new Finding("runtime", FindingStatus.Warning, $".NET {runs}")
            {
                Impact =
                    $"Waverless was built with .NET {expected}. The older runtime lacks later "
                    + "security fixes.",
                Fix = "Update the .NET runtime.",
            }
            : new Finding("runtime", FindingStatus.Ok, $".NET {runs}");

    public static Finding CheckDiskSpace(long free, long all)
    {
        var found = string.Create(
            CultureInfo.InvariantCulture,
            $"{free / 1e9:0.0} GB free of {all / 1e9:0.0} GB"
        );
        return free >= all * DiskShareMin
            ? new Finding("disk space", FindingStatus.Ok, found)
            : new Finding("disk space", FindingStatus.Warning, found)
            {
                Impact = "Writes fail when the disk is full.",
                Fix = "Free up space on the disk that contains the data folder.",
            };
    }

    public static Finding CheckQuic()
    {
        // The platform analyzer requires these conditions before the use of QuicListener.
        var isThere =
            (OperatingSystem.IsLinux() || OperatingSystem.IsWindows() || OperatingSystem.IsMacOS())
            && QuicListener.IsSupported;
        var obstacle = ExplainMissingQuic(Socket.OSSupportsIPv6, OperatingSystem.IsWindows());
        return isThere
            ? new Finding("quic", FindingStatus.Ok, "QUIC is available.")
            : new Finding("quic", FindingStatus.Unavailable, obstacle.Found)
            {
                Impact =
                    "This node communicates over TCP with TLS, which supports the same features.",
                Fix = obstacle.Fix,
            };
    }

    /// <summary>Returns why .NET can have disabled QUIC, which it does not report itself.</summary>
    internal static (string Found, string Fix) ExplainMissingQuic(bool hasIPv6, bool isWindows) =>
        (hasIPv6, isWindows) switch
        {
            (false, _) => (
                "IPv6 sockets are disabled, and .NET needs them for QUIC.",
                "Enable IPv6 in the operating system, and remove DOTNET_SYSTEM_NET_DISABLEIPV6. The "
                    + "network needs no IPv6 addresses."
            ),
            (_, true) => (
                "Windows is too old for QUIC, or TLS 1.3 is disabled.",
                "Use Windows 11, Windows Server 2022 or later, with TLS 1.3."
            ),
            _ => (
                "libmsquic is not installed, cannot be loaded, or is too old for .NET.",
                "Install libmsquic 2.5.10 or later: from packages.microsoft.com, on Alpine with 'apk add "
                    + "libmsquic', or on macOS with Homebrew. Microsoft's .NET images do not contain it."
            ),
        };

    /// <summary>
    /// Searches for CRIU in the same folders as the code that creates checkpoints.
    /// </summary>
    public static Finding CheckCriu() => CheckCriu(SystemProgram.Find("criu"));

    /// <summary>Reports whether CRIU is installed.</summary>
    /// <param name="program">Full path of the program. Null if it is not installed.</param>
    internal static Finding CheckCriu(string? program) =>
        program is not null
            ? new Finding("criu", FindingStatus.Ok, program)
            : new Finding(
                "criu",
                FindingStatus.Unavailable,
                $"CRIU was not found in {SystemProgram.Folders}."
            )
            {
                Impact =
                    "Apps that run as processes are started normally, not restored from a "
                    + "checkpoint.",
                Fix = "On Linux, install the package criu and allow the node to use it.",
            };

    /// <summary>
    /// Measures how long the disk takes to write and flush a page, as a commit does.
    /// </summary>
    public static Finding CheckFlush(string folder, TimeProvider time)
    {
        var file = Path.Combine(folder, $"flush-{Path.GetRandomFileName()}");
        try
        {
            var times = new List<TimeSpan>();
            using (
                var page = new FileStream(
                    file,
                    new FileStreamOptions
                    {
                        Mode = FileMode.CreateNew,
                        Access = FileAccess.Write,
                        Options = FileOptions.DeleteOnClose,
                    }
                )
            )
            {
                for (var i = 0; i < FlushesMeasured; i++)
                {
                    var began = time.GetTimestamp();
                    page.Write(new byte[4_096]);
                    page.Flush(flushToDisk: true);
                    times.Add(time.GetElapsedTime(began));
                }
            }

            times.Sort();
            return CheckFlushTime(times[FlushesMeasured / 2]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ExplainWriteFailure(folder, e);
        }
    }

    public static Finding ExplainWriteFailure(string folder, Exception failure) =>
        new("disk flush", FindingStatus.Problem, failure.Message)
        {
            Impact = "The node cannot write to the data folder.",
            Fix = DiskErrors.IsFull(failure)
                ? $"Free space on the disk of {folder}, or enlarge the disk or its quota."
                : $"Give the node write access to {folder}.",
        };

    public static Finding CheckFlushTime(TimeSpan took)
    {
        var found = string.Create(
            CultureInfo.InvariantCulture,
            $"A flushed write takes {took.TotalMilliseconds:0.00} ms"
        );
        return took < SlowFlush
            ? new Finding("disk flush", FindingStatus.Ok, found)
            : new Finding("disk flush", FindingStatus.Warning, found)
            {
                Impact = "Each write takes at least this long, unless 'Durability' is 'Process'.",
                Fix =
                    "Put the data folder on a faster disk. 'Durability: Process' avoids the wait, but a "
                    + "power failure can then lose acknowledged writes.",
            };
    }
}
