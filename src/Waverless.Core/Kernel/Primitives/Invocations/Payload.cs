using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace Waverless.Invocations;

/// <summary>
/// The input of a function: nothing, bytes, or a stream. The default value is no payload, which
/// differs from an empty payload. The caller must not change the bytes until the call has ended.
/// </summary>
public readonly struct Payload
{
    private Payload(ReadOnlySequence<byte> bytes, PipeReader? reader, string? contentType)
    {
        Bytes = bytes;
        Reader = reader;
        ContentType = contentType;
        IsPresent = true;
    }

    /// <summary>No payload.</summary>
    public static Payload None => default;

    /// <summary>Whether there is a payload. False for the default value.</summary>
    public bool IsPresent { get; }

    /// <summary>The bytes. Empty if the payload is a stream.</summary>
    public ReadOnlySequence<byte> Bytes { get; }

    /// <summary>The stream. Null if the payload is bytes.</summary>
    public PipeReader? Reader { get; }

    /// <summary>Media type. Null if unknown.</summary>
    public string? ContentType { get; }

    /// <summary>Creates a payload from bytes.</summary>
    /// <param name="bytes">The bytes. An empty sequence creates an empty payload.</param>
    /// <param name="contentType">Media type. Null if unknown.</param>
    public static Payload From(ReadOnlyMemory<byte> bytes, string? contentType = null) =>
        new(new ReadOnlySequence<byte>(bytes), null, contentType);

    /// <summary>Creates a payload from bytes in several segments.</summary>
    /// <param name="bytes">The bytes.</param>
    /// <param name="contentType">Media type. Null if unknown.</param>
    public static Payload From(ReadOnlySequence<byte> bytes, string? contentType = null) =>
        new(bytes, null, contentType);

    /// <summary>
    /// Creates a payload from a stream. The stream is read up to the function's body limit.
    /// </summary>
    /// <param name="reader">Reader for the stream.</param>
    /// <param name="contentType">Media type. Null if unknown.</param>
    public static Payload From(PipeReader reader, string? contentType = null) =>
        new(default, reader, contentType);

    /// <summary>Creates a payload from text, encoded as UTF-8.</summary>
    /// <param name="text">The text.</param>
    public static Payload FromText(string text) =>
        From(Encoding.UTF8.GetBytes(text), "text/plain; charset=utf-8");

    /// <summary>Returns this stream, preceded by the bytes that an earlier run has taken from it.</summary>
    internal Payload After(ReadOnlyMemory<byte> taken) => new(new(taken), Reader, ContentType);
}
