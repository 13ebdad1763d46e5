namespace Waverless.Timers;

/// <summary>Converts between the name that a tenant gives a timer and the stored name.</summary>
/// <remarks>A tenant is a <c>Baggage.CarriedTenant</c>. Code without a tenant uses stored names.</remarks>
internal static class TimerNames
{
    private const string Prefix = "tenant=";

    public static string Stored(string name, string? tenant) =>
        tenant is null ? name : $"{Prefix}{tenant};{name}";

    /// <summary>Returns the name without the prefix of a tenant. Other names are unchanged.</summary>
    public static string Local(string stored, string? tenant) =>
        Stored("", tenant) is var prefix && stored.StartsWith(prefix, StringComparison.Ordinal)
            ? stored[prefix.Length..]
            : stored;

    /// <summary>Returns whether a stored name has no tenant, as all names of earlier releases.</summary>
    public static bool IsShared(string stored) =>
        !stored.StartsWith(Prefix, StringComparison.Ordinal)
        || !stored.Contains(';', StringComparison.Ordinal);

    public static bool IsVisible(string stored, string? tenant) =>
        tenant is null || IsShared(stored) || Local(stored, tenant) != stored;

    /// <summary>Returns the key of the shared timer that a tenant's timer replaces, or null.</summary>
    public static byte[]? SharedKeyOf(ReadOnlySpan<byte> key, string? tenant) =>
        tenant is not null && Local(TimerKeys.NameOf(key), tenant) is var name && IsShared(name)
            ? TimerKeys.TimerOf(name, TimerKeys.ScopeOf(key))
            : null;
}
