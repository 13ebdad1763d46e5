using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Kv.Transfer;

/// <summary>The data and work of an app, of a tenant, or of a tenant in one app.</summary>
/// <param name="App">Null for all apps.</param>
/// <param name="Tenant">The tenant in normal form. Null for the whole app.</param>
internal readonly record struct DataScope(string? App, string? Tenant)
{
    /// <summary>Time for which the fence of a tenant outlasts the runs that it rejects.</summary>
    private const long FenceLifetimeMs = 30 * TimeSpan.MillisecondsPerDay;

    private const int HashBytes = 16;

    private static int BufferBytes => AppFenceKey.Length + SHA256.HashSizeInBytes;

    public static ReadOnlySpan<byte> AppFenceKey => "closed/"u8;

    /// <summary>The scope that is closed for this one. A tenant is closed in all apps.</summary>
    public DataScope Closed => Tenant is null ? this : new(null, Tenant);

    /// <summary>Key of the record with the version of the last lockout, and whether it lasts.</summary>
    public byte[] FenceKey =>
        Tenant is null
            ? AppFenceKey.ToArray()
            : WriteFenceKey(Tenant, stackalloc byte[BufferBytes]).ToArray();

    /// <summary>Identifies a tenant in the records that outlast its erasure.</summary>
    public static byte[] HashOf(string tenant) =>
        WriteFenceKey(tenant, stackalloc byte[BufferBytes])[^HashBytes..].ToArray();

    /// <summary>Makes a commit check the <see cref="FenceKey"/> of a tenant.</summary>
    public static void RequireOpen(Commit commit, string tenant, long version) =>
        commit.RequireOpen(WriteFenceKey(tenant, stackalloc byte[BufferBytes]), version);

    private static Span<byte> WriteFenceKey(string tenant, Span<byte> key)
    {
        Span<byte> text = stackalloc byte[128];
        text = Encoding.UTF8.TryGetBytes(tenant, text, out var length)
            ? text[..length]
            : Encoding.UTF8.GetBytes(tenant);
        AppFenceKey.CopyTo(key);
        SHA256.HashData(text, key[AppFenceKey.Length..]);
        return key[..(AppFenceKey.Length + HashBytes)];
    }

    public static (long Version, bool IsClosed) ReadFence(ReadOnlySpan<byte> value) =>
        value.Length > sizeof(long)
            ? (BinaryPrimitives.ReadInt64LittleEndian(value), value[sizeof(long)] != 0)
            : default;

    /// <summary>Returns whether a fence has the additional byte that an erasure leaves.</summary>
    public static bool IsErased(ReadOnlySpan<byte> fence) => fence.Length > sizeof(long) + 1;

    /// <summary>Returns whether the scope overlaps an app and a tenant. Null is any.</summary>
    public bool Matches(string? app, string? tenant) =>
        (App ?? app) == (app ?? App) && (Tenant ?? tenant) == (tenant ?? Tenant);

    public bool Covers(DataScope other) =>
        Tenant == other.Tenant && (App ?? other.App) == other.App;

    /// <summary>Returns whether both scopes can contain the same record.</summary>
    public bool Overlaps(DataScope other) =>
        Closed == other.Closed || (Tenant is null) != (other.Tenant is null);

    /// <summary>Returns the commit after which a partition rejects the work of earlier versions.</summary>
    public Commit ToFence(long version, bool isClosed, bool isErased = false)
    {
        var (commit, value) = (new Commit(), new byte[sizeof(long) + (isErased ? 2 : 1)]);
        BinaryPrimitives.WriteInt64LittleEndian(value, version);
        value[sizeof(long)] = isClosed ? (byte)1 : (byte)0;
        commit.Relocate(0);
        commit.RequireOpen(FenceKey, version);
        if (Tenant is null)
        {
            commit.Put(FenceKey, value, KeyArea.System);
        }
        else
        {
            commit.PutFor(FenceKey, value, FenceLifetimeMs, KeyArea.System);
        }

        return commit;
    }

    public override string ToString() =>
        Tenant is null
            ? $"app '{App}'"
            : $"tenant '{PartitionKeyText.Display(Tenant)}'{(App is null ? "" : $" in app '{App}'")}";
}
