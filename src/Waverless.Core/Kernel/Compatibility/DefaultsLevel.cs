namespace Waverless.Compatibility;

/// <summary>The values of <c>Waverless:Defaults</c>, in ascending order.</summary>
internal enum DefaultsLevel
{
    /// <summary>The behavior of release 1.2.0 without the setting.</summary>
    None,
    V10,
    V11,
    V12,
    V13,
}
