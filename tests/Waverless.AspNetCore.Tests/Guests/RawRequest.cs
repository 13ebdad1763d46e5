using System.Net.Sockets;
using System.Text;

namespace Waverless.AspNetCore.Guests;

/// <summary>A chunked POST request whose response can be read before its body ends.</summary>
internal sealed class RawRequest : IDisposable
{
    private readonly TcpClient _client;
    private readonly StreamReader _response;

    public RawRequest(Uri node, string target)
    {
        _client = new TcpClient(node.Host, node.Port) { NoDelay = true };
        _response = new StreamReader(_client.GetStream());
        _client.Client.Send(
            Encoding.ASCII.GetBytes(
                $"POST {target} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
            )
        );
    }

    /// <summary>Sends a chunk. An empty chunk ends the body.</summary>
    public async Task SendAsync(string chunk) =>
        await _client
            .GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes($"{chunk.Length:x}\r\n{chunk}\r\n"));

    /// <summary>Reads up to a line. Returns false if the connection ends before it.</summary>
    public async Task<bool> ReceivesAsync(string wanted)
    {
        try
        {
            string? line;
            do
            {
                line = await _response.ReadLineAsync();
            } while (line is not null && line != wanted);
            return line is not null;
        }
        catch (IOException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _response.Dispose();
        _client.Dispose();
    }
}
