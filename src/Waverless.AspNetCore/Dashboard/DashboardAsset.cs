using System.Security.Cryptography;
using Microsoft.Net.Http.Headers;

namespace Waverless.AspNetCore.Dashboard;

/// <summary>A file of the dashboard, stored in the assembly and compressed with gzip.</summary>
internal sealed class DashboardAsset
{
    public DashboardAsset(string name, byte[] compressed)
    {
        Compressed = compressed;
        ContentType = TypeOf(name);
        var hash = Convert.ToHexString(SHA256.HashData(compressed).AsSpan(0, 8));
        Tag = new EntityTagHeaderValue($"\"{hash}\"");
    }

    public byte[] Compressed { get; }

    public string ContentType { get; }

    public EntityTagHeaderValue Tag { get; }

    private static string TypeOf(string name) =>
        Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".svg" => "image/svg+xml",
            var other => throw new InvalidOperationException(
                $"The dashboard file '{name}' has no content type. Map '{other}' in DashboardAsset."
            ),
        };
}
