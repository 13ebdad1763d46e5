using Waverless.Flow;

namespace Waverless.Apps;

/// <summary>A limit that the manifest of an app declares.</summary>
internal sealed record AppLimit(string App, string Name, LimitSettings Settings)
{
    /// <summary>Name on the node. Declared names contain no colon, so no other app can use it.</summary>
    public string FullName => $"{App}:{Name}";
}
