using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;

namespace Waverless.Testing;

internal static class ScarceMemory
{
    /// <summary>Gives the node the budget of a small heap. No public setting does so.</summary>
    public static IWaverlessBuilder WithHeap(this IWaverlessBuilder waverless, long mebibytes)
    {
        var type = Type.GetType(
            "Waverless.Concurrency.MemoryBudget, Waverless.Core",
            throwOnError: true
        )!;
        waverless.Services.AddSingleton(type, Activator.CreateInstance(type, mebibytes << 20)!);
        return waverless;
    }
}
