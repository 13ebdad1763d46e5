namespace Waverless.Apps;

/// <summary>
/// Isolation of an atomic function's reads from writes that other functions make at the same time.
/// </summary>
public enum IsolationMode
{
    /// <summary>
    /// The values read are checked when the function commits. If a value has changed, the function
    /// runs again.
    /// </summary>
    Serializable,

    /// <summary>All reads use one snapshot. The values read are not checked at commit.</summary>
    Snapshot,
}
