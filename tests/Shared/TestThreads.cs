using System.Runtime.CompilerServices;

namespace Waverless.Shared;

/// <summary>Adds threads to the pool for tests that block, for example while they start a server.</summary>
/// <remarks>
/// On a busy machine, the pool needs seconds for each further thread. The nodes of all parallel tests
/// would meanwhile miss their heartbeats and lose their leases.
/// </remarks>
internal static class TestThreads
{
    public const int Added = 8;

    [ModuleInitializer]
    public static void Add()
    {
        ThreadPool.GetMinThreads(out var threads, out var ports);
        ThreadPool.SetMinThreads(threads + Added, ports);
    }
}
