using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Computes cache keys for the files that make an app's process start faster. Each key is a hash of
/// everything that these files depend on, such as the program and the environment variables. Files
/// that were created for one key must not be used for another.
/// </summary>
internal static class StartKey
{
    private const int Chars = 16;

    /// <summary>
    /// Environment variables with runtime options. They affect the files that are cached to make an
    /// app start faster.
    /// </summary>
    private static readonly string[] _options =
    [
        "JAVA_TOOL_OPTIONS",
        "JDK_JAVA_OPTIONS",
        "_JAVA_OPTIONS",
        "NODE_OPTIONS",
    ];

    /// <summary>
    /// Returns the cache key for the files that make an app version start faster on this node.
    /// </summary>
    /// <param name="version">Content hash of the package.</param>
    /// <param name="plan">Command that starts the app.</param>
    public static string Of(string version, StartPlan plan)
    {
        var text = new StringBuilder();
        // Ignore the timestamp of a program in the app's folder, because it changes whenever the node
        // starts. The version hash already covers the program.
        var isOwn = plan.Program.StartsWith(plan.Folder, StringComparison.Ordinal);
        text.AppendLine(version).AppendLine(isOwn ? "" : FileStamp(plan.Program));
        text.AppendJoin('\n', plan.Arguments).AppendLine();
        foreach (var (name, value) in plan.Variables.OrderBy(v => v.Key, StringComparer.Ordinal))
        {
            text.Append(name).Append('=').AppendLine(value);
        }

        return Hash(text.ToString());
    }

    /// <summary>
    /// Returns the cache key under which nodes share <see cref="IStartFiles"/>. Only compatible nodes
    /// may get the same key, because runtimes such as the JVM silently ignore incompatible files.
    /// </summary>
    /// <inheritdoc cref="Of" path="/param"/>
    public static string ForCluster(string version, StartPlan plan)
    {
        // A JVM does not compress pointers if its heap is 32 GiB or larger. By default, the heap is
        // a quarter of the memory.
        var isLarge = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >= 128L << 30;
        string?[] parts =
        [
            version,
            FileStamp(plan.Program),
            FileStamp(ModulesOf(plan.Program)),
            $"{RuntimeInformation.OSArchitecture} {isLarge}",
            .. plan.Arguments,
            .. _options.Select(name => $"{name}={plan.Variables.GetValueOrDefault(name)}"),
        ];
        return Hash(string.Join('\n', parts));
    }

    /// <summary>Returns a string that changes when the program at a path is replaced.</summary>
    public static string FileStamp(string path)
    {
        var file = new FileInfo(path);
        if (!file.Exists)
        {
            return path;
        }

        file = file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}"
        );
    }

    /// <summary>
    /// Returns the path of the JDK's class library, derived from the path of the <c>java</c>
    /// executable. For any other executable, the returned path does not exist.
    /// </summary>
    private static string ModulesOf(string program)
    {
        var file = new FileInfo(program);
        var target = file.ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? program;
        return Path.GetFullPath(Path.Combine(target, "../../lib/modules"));
    }

    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..Chars];
}
