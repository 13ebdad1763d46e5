using Waverless.Apps;

namespace Waverless.Entities.Keys;

/// <summary>Names the <see cref="DerivedKeys"/> that contain the indexes of entities.</summary>
internal static class IndexKeys
{
    /// <summary>Prefix of all index keys.</summary>
    public const string Prefix = DerivedKeys.Prefix;

    /// <summary>Last part of the key that lists the indexes of an entity type.</summary>
    public const string State = ".ready";

    /// <summary>Last part of the key with the progress of an index build.</summary>
    public const string Build = ".build";

    /// <summary>Part of the keys that serialize the writes of unique values.</summary>
    public const string Guards = ".unique/";
}
