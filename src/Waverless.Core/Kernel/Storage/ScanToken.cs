using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Kv;

/// <summary>
/// Creates and checks the continuation tokens of scans. A token contains the last returned key and
/// a signature. The signature covers all scan parameters, so a token cannot be forged, changed or
/// used for another scan.
/// </summary>
/// <remarks>
/// Format before base64url encoding: version (1 byte), incarnation (4 bytes, little-endian),
/// signature (16 bytes), key. Version 1 is signed with the store's secret. Version 2 is signed with
/// the cluster's shared secret and has incarnation 0, because incarnations differ between nodes.
/// </remarks>
internal sealed class ScanToken(
    ReadOnlyMemory<byte> secret,
    uint incarnation,
    PartitionId partition
)
{
    private const byte LocalVersion = 1;
    private const byte ClusterVersion = 2;
    private const int HeaderBytes = 1 + sizeof(uint);
    private const int SignatureBytes = 16;

    /// <summary>Secret that the nodes of a cluster share. Null if there is none.</summary>
    public ReadOnlyMemory<byte>? SharedSecret { get; init; }

    /// <summary>The only tenant that can use the tokens. Null if the scan has no tenant.</summary>
    public string? Tenant { get; init; }

    public static async ValueTask<ScanToken> CreateAsync(
        IStorageEngine engine,
        PartitionId partition,
        string? tenant,
        CancellationToken ct
    )
    {
        var secret =
            engine.As<ITokenSecret>()?.TokenSecret
            ?? throw new StorageException(
                StorageError.Unsupported,
                $"scan: {engine.GetType().Name} does not support continuation tokens. "
                    + "Implement ITokenSecret."
            );
        return new ScanToken(secret, engine.Incarnation, partition)
        {
            Tenant = tenant,
            SharedSecret = engine is ISharedTokenSecret shared
                ? await shared.SharedTokenSecretAsync(ct)
                : null,
        };
    }

    /// <summary>Creates the token for a page whose last key is <paramref name="last"/>.</summary>
    public string Create(in KvRange range, KvKey last)
    {
        var token = new byte[HeaderBytes + SignatureBytes + last.Span.Length];
        token[0] = SharedSecret is null ? LocalVersion : ClusterVersion;
        BinaryPrimitives.WriteUInt32LittleEndian(token.AsSpan(1), IncarnationOf(token[0]));
        last.Span.CopyTo(token.AsSpan(HeaderBytes + SignatureBytes));
        ComputeSignature(token[0], range, last.Span)
            .AsSpan(0, SignatureBytes)
            .CopyTo(token.AsSpan(HeaderBytes));
        return Base64Url.EncodeToString(token);
    }

    /// <summary>Checks a token and returns the remaining part of the range.</summary>
    /// <exception cref="StorageException">
    /// <c>ForeignRevision</c>: the token belongs to another incarnation of the store.
    /// <c>TokenInvalid</c>: the token was not created for this scan.
    /// </exception>
    public KvRange Parse(in KvRange range, string text, int keyBytesMax)
    {
        var bytesMax = HeaderBytes + SignatureBytes + keyBytesMax;
        if (text.Length > Base64Url.GetEncodedLength(bytesMax) || Decode(text) is not { } token)
        {
            throw Invalid("its format is invalid");
        }

        if (
            token.Length <= HeaderBytes + SignatureBytes
            || token[0] is not (LocalVersion or ClusterVersion)
        )
        {
            throw Invalid("its version is not supported");
        }

        if (token[0] == ClusterVersion && SharedSecret is null)
        {
            throw Invalid("the node has not received the cluster's secret yet; try again later");
        }

        var given = BinaryPrimitives.ReadUInt32LittleEndian(token.AsSpan(1));
        if (given != IncarnationOf(token[0]))
        {
            throw new StorageException(
                StorageError.ForeignRevision,
                $"scan: the continuation token belongs to incarnation {given}, but the store was "
                    + $"restored and has incarnation {incarnation}. Start the scan from the beginning."
            );
        }

        var last = token.AsSpan(HeaderBytes + SignatureBytes);
        var seal = token.AsSpan(HeaderBytes, SignatureBytes);
        if (
            !CryptographicOperations.FixedTimeEquals(
                ComputeSignature(token[0], range, last).AsSpan(0, SignatureBytes),
                seal
            )
        )
        {
            throw Invalid(
                "it was not created for this scan of "
                    + (partition.Number < 0 ? $"app '{partition.App}'" : $"partition {partition}")
            );
        }

        return range.Reverse
            ? range with
            {
                To = new KvKey(last.ToArray()),
            }
            : range with
            {
                From = new KvKey((byte[])[.. last, 0]),
            };
    }

    private static byte[]? Decode(string text)
    {
        try
        {
            return Base64Url.DecodeFromChars(text);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static StorageException Invalid(string reason) =>
        new(StorageError.TokenInvalid, $"scan: the continuation token cannot be used: {reason}");

    private uint IncarnationOf(byte version) => version == LocalVersion ? incarnation : 0;

    private byte[] ComputeSignature(byte version, in KvRange range, ReadOnlySpan<byte> last)
    {
        var key = version == LocalVersion ? secret : SharedSecret!.Value;
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key.Span);
        Span<byte> numbers = stackalloc byte[2 + 2 * sizeof(int)];
        numbers[0] = version;
        numbers[1] = range.Reverse ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt32LittleEndian(numbers[2..], IncarnationOf(version));
        BinaryPrimitives.WriteInt32LittleEndian(numbers[6..], partition.Number);
        hash.AppendData(numbers);
        Append(
            hash,
            Encoding.UTF8.GetBytes(Tenant is null ? partition.App : $"{partition.App}/{Tenant}")
        );
        Append(hash, range.From.Span);
        Append(hash, range.To.Span);
        Append(hash, last);
        if (partition.Epoch > PartitionId.PlainEpoch)
        {
            // After repartitioning, a partition with the same number contains other keys.
            BinaryPrimitives.WriteUInt32LittleEndian(numbers, partition.Epoch);
            hash.AppendData(numbers);
        }

        return hash.GetHashAndReset();
    }

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> bytes)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
        hash.AppendData(length);
        hash.AppendData(bytes);
    }
}
