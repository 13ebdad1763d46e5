using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>Capabilities of a storage engine.</summary>
[Flags]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum StorageCapabilities
{
    /// <summary>Reads and writes only.</summary>
    None = 0,

    /// <summary>Acknowledged commits survive a crash of the process.</summary>
    SurvivesProcess = 1,

    /// <summary>Acknowledged commits survive a power failure.</summary>
    SurvivesPowerLoss = 2,

    /// <summary>Reads are served within the process, without network access.</summary>
    LocalReads = 4,

    /// <summary>Single-key operations and commits are linearizable per partition.</summary>
    Linearizable = 8,

    /// <summary>Backups can be created while the store is running, and can be restored.</summary>
    Backup = 16,
}
