using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>
/// The two areas into which the keys of a partition are divided. Commits, revisions and deadlines
/// apply to both. The values are part of the disk and wire format.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum KeyArea : byte
{
    /// <summary>
    /// Keys of the app. Scans and watches return them, and changes trigger functions.
    /// </summary>
    Data = 0,

    /// <summary>
    /// Records of the platform, such as locks, timers, idempotency keys and stored results. Apps
    /// cannot access them. Changes are not watched, do not appear in the change log and do not
    /// trigger functions.
    /// </summary>
    System = 1,
}
