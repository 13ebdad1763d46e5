using System.Runtime.InteropServices;

namespace Waverless.Wasm.Engine;

/// <summary>Detects whether Windows enforces hardware shadow stacks in this process.</summary>
/// <remarks>
/// With shadow stacks, Windows terminates the process when Wasmtime switches stacks to handle a trap
/// signal. The engine then uses explicit bounds checks instead of signals. To disable shadow stacks,
/// set <c>CETCompat</c> to <c>false</c> in the host's project file.
/// </remarks>
internal static partial class ShadowStack
{
    private const int UserShadowStackPolicy = 15;
    private const uint Enabled = 1;

    internal static bool IsEnforced { get; } =
        OperatingSystem.IsWindows()
        && Environment.OSVersion.Version.Build >= 19_041
        && GetPolicy(-1, UserShadowStackPolicy, out var flags, sizeof(uint)) != 0
        && (flags & Enabled) != 0;

    [LibraryImport("kernel32", EntryPoint = "GetProcessMitigationPolicy")]
    private static partial int GetPolicy(nint process, int policy, out uint flags, nuint length);
}
