using System.Globalization;
using Waverless.Invocations;

namespace Waverless.Wasm.Http;

/// <summary>Result of changing the status or a header of a response.</summary>
internal enum HeadChange
{
    Done,

    /// <summary>The status is not from 200 to 599, or HTTP does not allow the name or the value.</summary>
    Invalid,

    /// <summary>Only the node sets this header.</summary>
    Forbidden,

    /// <summary>The headers would exceed <see cref="GuestResponseHead.BytesMax"/>.</summary>
    TooLarge,

    /// <summary>The head has been sent.</summary>
    TooLate,
}

/// <summary>The status and headers that a guest has set.</summary>
internal sealed class GuestResponseHead
{
    /// <summary>Maximum size of all headers in bytes, as HTTP/1.1 writes them.</summary>
    internal const int BytesMax = 64 << 10;

    private const int StatusDefault = 200;
    private const string LengthHeader = "Content-Length";

    private readonly List<KeyValuePair<string, string>> _headers = [];
    private int _bytes;

    internal int Status { get; private set; } = StatusDefault;

    /// <summary>Null if the guest has not set the header.</summary>
    internal string? ContentType { get; private set; }

    /// <summary>Null if the guest has not set the header.</summary>
    internal long? ContentLength { get; private set; }

    internal HeadChange SetStatus(int status)
    {
        if (status is < 200 or > 599)
        {
            return HeadChange.Invalid;
        }

        Status = status;
        return HeadChange.Done;
    }

    internal HeadChange Add(string name, string value)
    {
        var bytes = (long)_bytes + name.Length + value.Length + ": \r\n".Length;
        if (bytes > BytesMax)
        {
            return HeadChange.TooLarge;
        }

        if (!HeaderRules.IsName(name) || !HeaderRules.IsValue(value.Replace('\t', ' ')))
        {
            return HeadChange.Invalid;
        }

        if (
            HeaderRules.IsHopByHop(name)
            || name.Equals(BlobBody.Header, StringComparison.OrdinalIgnoreCase)
            || name.Equals(ResponseHead.SensitiveHeader, StringComparison.OrdinalIgnoreCase)
        )
        {
            return HeadChange.Forbidden;
        }

        value = value.Trim();
        if (name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase))
        {
            ContentType = value.Replace('\t', ' ');
        }
        else if (!name.Equals(LengthHeader, StringComparison.OrdinalIgnoreCase))
        {
            _headers.Add(new(name, value));
        }
        else if (
            long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var length)
        )
        {
            ContentLength = length;
        }
        else
        {
            return HeadChange.Invalid;
        }

        _bytes = (int)bytes;
        return HeadChange.Done;
    }

    /// <summary>Returns the head for a result. Null if it has only defaults.</summary>
    /// <param name="length">Length to announce. Null if the node determines the length.</param>
    internal ResponseHead? Build(long? length) =>
        length is { } known
            ? new(
                Status,
                [.. _headers, new(LengthHeader, known.ToString(CultureInfo.InvariantCulture))]
            )
        : Status == StatusDefault && _headers.Count == 0 ? null
        : new(Status, [.. _headers]);

    internal void Clear()
    {
        _headers.Clear();
        (Status, ContentType, ContentLength, _bytes) = (StatusDefault, null, null, 0);
    }
}
