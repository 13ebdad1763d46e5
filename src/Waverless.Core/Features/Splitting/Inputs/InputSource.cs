using System.Globalization;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>One open upload, value or object of a run's input. No part spans two sources.</summary>
/// <param name="Name">Name that the function receives.</param>
/// <param name="Content">The bytes as they were sent or stored.</param>
internal sealed record InputSource(string Name, Stream Content)
{
    /// <summary>The content type that the source states. Null if it states none.</summary>
    public string? ContentType { get; init; }

    /// <summary>The content encoding that the source states. Null if it states none.</summary>
    public string? ContentEncoding { get; init; }

    /// <summary>Where the bytes can be read again. Null for an upload.</summary>
    public StoredSource? Stored { get; init; }
}

/// <summary>One version of a value or object that a run reads. Part of the stored format.</summary>
/// <param name="Key">The key of the value, or the name of the object.</param>
/// <param name="Version">Text that changes with the content.</param>
internal sealed record StoredSource(string Key, string Version)
{
    /// <summary>The app of the key. Null for an object.</summary>
    public string? App { get; init; }

    /// <summary>The tenant of the key in normal form. Null if there is none.</summary>
    public string? Tenant { get; init; }

    /// <summary>The service key of the object's bucket. Null for a value.</summary>
    public string? Bucket { get; init; }

    /// <summary>Name that the function receives. Null if the name is <see cref="Key"/>.</summary>
    public string? Name { get; init; }

    /// <summary>Replaces the content type that is stored with the source. Null to use that type.</summary>
    public string? ContentType { get; init; }

    /// <summary>Replaces the content encoding of the source. Null to use the stored encoding.</summary>
    public string? ContentEncoding { get; init; }

    /// <summary>Whether the source is a share of a run's result, which consists of plain lines.</summary>
    public bool IsResult { get; init; }

    public static string VersionOf(KvBlobReader value) =>
        VersionOf(ResultPiece.FingerprintOf(value.Identity));

    public static string VersionOf(ulong fingerprint) =>
        fingerprint.ToString("x", CultureInfo.InvariantCulture);
}
