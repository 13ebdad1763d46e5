using Waverless.Invocations;

namespace Waverless.History;

/// <summary>Records the apps whose injected stores a .NET function uses. Thread-safe.</summary>
internal sealed class StoreUse
{
    private static readonly AsyncLocal<StoreUse?> Running = new();

    private UsedKeys _apps;

    public UsedKeys Apps => _apps;

    /// <summary>Applies to the calling asynchronous method, and to the code that it calls.</summary>
    public static StoreUse Begin(StoreUse? earlier) => Running.Value = earlier ?? new();

    public static void Add(string app) => Running.Value?._apps.Add(UsedKeys.OfWholeApp(app));
}
