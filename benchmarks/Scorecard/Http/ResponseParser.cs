using System.Buffers.Text;

namespace Scorecard.Http;

/// <summary>Parses HTTP/1.1 responses, as far as the measured servers need it.</summary>
internal static class ResponseParser
{
    /// <summary>Returns the length of the first response. 0 if it is incomplete.</summary>
    public static int Measure(ReadOnlySpan<byte> bytes)
    {
        var head = bytes.IndexOf("\r\n\r\n"u8) + 4;
        if (head < 4)
        {
            return 0;
        }

        var name = "Content-Length: "u8;
        var at = bytes[..head].IndexOf(name);
        if (at < 0)
        {
            // Spelling of the JDK's server.
            at = bytes[..head].IndexOf("Content-length: "u8);
        }

        if (at < 0)
        {
            var end = bytes[head..].IndexOf("0\r\n\r\n"u8);
            return end < 0 ? 0 : head + end + 5;
        }

        return
            Utf8Parser.TryParse(bytes[(at + name.Length)..head], out int body, out _)
            && bytes.Length >= head + body
            ? head + body
            : 0;
    }

    /// <summary>Returns whether the response has the status 200 and the given body.</summary>
    public static bool IsRight(ReadOnlySpan<byte> response, ReadOnlySpan<byte> text)
    {
        var body = response[(response.IndexOf("\r\n\r\n"u8) + 4)..];
        return response.StartsWith("HTTP/1.1 200"u8) && body.IndexOf(text) >= 0;
    }
}
