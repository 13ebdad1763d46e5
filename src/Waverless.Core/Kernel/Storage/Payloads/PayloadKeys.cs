using System.Security.Cryptography;
using System.Text;

namespace Waverless.Kv;

/// <summary>The keys of large payloads. Part of the disk format.</summary>
/// <remarks>
/// The descriptor of a payload's blob is the system record <c>payload/{id}/{tenant}</c>. The owner record of
/// the blob has the prefix of the tenant, so that the tenant's quota counts the blob, then a mark, and then
/// that key.
/// </remarks>
internal static class PayloadKeys
{
    public const string Prefix = "payload/";

    private const int IdChars = 2 * SHA256.HashSizeInBytes;

    private static ReadOnlySpan<byte> Utf8Prefix => "payload/"u8;

    // Valid UTF-8 text never starts with these bytes.
    private static ReadOnlySpan<byte> Mark => [0xFF, 0x00, (byte)'w', (byte)'v', (byte)':'];

    /// <summary>Returns the key of the record for a tenant's content with a hash.</summary>
    public static string Of(ReadOnlySpan<byte> hash, string? tenant)
    {
        var id = SHA256.HashData([.. hash, .. Encoding.UTF8.GetBytes(tenant ?? "")]);
        return $"{Prefix}{Convert.ToHexStringLower(id)}/{tenant}";
    }

    /// <summary>Returns the tenant in the key of a record. Empty if the payload has none.</summary>
    public static string TenantOf(string record) => record[(record.LastIndexOf('/') + 1)..];

    /// <summary>Returns the key for which the blob of a record is written.</summary>
    public static KvKey OwnerOf(string record)
    {
        var tenant = TenantOf(record);
        byte[] marked = [.. Mark, .. Encoding.UTF8.GetBytes(record)];
        return new(tenant is "" ? marked : TenantKeys.Stored(tenant, marked));
    }

    /// <summary>Returns whether the key of a blob belongs to a payload, and not to the app.</summary>
    public static bool IsOwner(ReadOnlySpan<byte> key) =>
        TenantKeys.Local(key) is var local
        && local.StartsWith(Mark)
        && local[Mark.Length..].StartsWith(Utf8Prefix);

    /// <summary>Returns the place of the descriptor for the key of any blob.</summary>
    public static (KeyArea Area, KvKey Key) Locate(KvKey key) =>
        IsOwner(key.Span)
            ? (KeyArea.System, new(key.Utf8[(TenantKeys.PrefixLength(key.Span) + Mark.Length)..]))
            : (KeyArea.Data, key);

    /// <summary>Returns whether an operation concerns a record of a payload or of a blob.</summary>
    public static bool IsPart(in CommitOperation operation) =>
        operation.Tag.HasArea()
        && operation.Area == KeyArea.System
        && (
            operation.Key.StartsWith(Utf8Prefix)
            || BlobKeys.KindOf(operation.Key) != BlobRecord.None
        );

    /// <summary>Returns whether a commit writes a payload's record, or a part of its blob.</summary>
    public static bool HasWrite(Commit commit)
    {
        for (var reader = commit.Read(); commit.SystemCount > 0 && reader.TryRead(out var o); )
        {
            if (IsWrite(o))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the id in the key of a record.</summary>
    public static string IdOf(string record) => record.Substring(Prefix.Length, IdChars);

    /// <summary>Finds the next text that can be the key of a record, and advances to its id.</summary>
    /// <returns>False if there is none.</returns>
    public static bool TryFindId(ref ReadOnlySpan<byte> rest, out string id)
    {
        var at = rest.IndexOf(Utf8Prefix);
        if (at < 0 || rest.Length - at < Utf8Prefix.Length + IdChars)
        {
            id = "";
            return false;
        }

        rest = rest[(at + Utf8Prefix.Length)..];
        id = Encoding.ASCII.GetString(rest[..IdChars]);
        return true;
    }

    private static bool IsWrite(in CommitOperation operation) =>
        operation is { Tag: CommitTag.Put, Area: KeyArea.System }
        && (
            operation.Key.StartsWith(Utf8Prefix)
            || (BlobKeys.KindOf(operation.Key) == BlobRecord.Owner && IsOwner(operation.Value))
        );
}
