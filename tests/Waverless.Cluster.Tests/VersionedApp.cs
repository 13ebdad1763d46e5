using System.Globalization;
using System.IO.Compression;
using System.Text;

namespace Waverless.ClusterProcesses;

/// <summary>
/// An app that is redeployed repeatedly while it gets requests. Its responses contain the versions
/// that took part in the request.
/// </summary>
internal sealed class VersionedApp(Tally tally)
{
    // Functions with keys run on the node that owns the partition, so the calls cross the network.
    private const string Manifest = """
        fns:
          ask:
            http.get: {call: indirect}
          tell:
            rpc:
            kvs:
              k_{}: [get]
        """;

    private int _done;
    private int _begun;

    /// <summary>Last version that was deployed to all nodes.</summary>
    public int Done => Volatile.Read(ref _done);

    public async Task DeployAsync(ProcessNode node, int version)
    {
        Volatile.Write(ref _begun, version);
        using var form = new MultipartFormDataContent();
        using var zip = new ByteArrayContent(Package(version));
        form.Add(zip, "versioned", "versioned.zip");
        using var response = await node.Http.PostAsync("/appmgmt/upload_app", form);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        Volatile.Write(ref _done, version);
    }

    /// <summary>
    /// Sends a request. The response must contain one version: the last or the current one.
    /// </summary>
    public async Task AskAsync(ProcessNode node)
    {
        var oldest = Volatile.Read(ref _done);
        var response = await tally.AskAsync(node, HttpMethod.Get, "/versioned/ask", "");
        var newest = Volatile.Read(ref _begun);
        if (response is null)
        {
            return;
        }

        var seen = response.Split(' ');
        var isOne = seen.Length == 3 && seen.Distinct(StringComparer.Ordinal).Count() == 1;
        if (!isOne || !int.TryParse(seen[0], CultureInfo.InvariantCulture, out var version))
        {
            tally.Wrong($"a request has seen '{response}'");
        }
        else if (version < oldest || version > newest)
        {
            tally.Wrong($"a request has seen {version}, not {oldest} to {newest}");
        }
    }

    private static byte[] Package(int version)
    {
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            Write(zip, "app.yaml", Manifest);
            Write(zip, "app.jar", version.ToString(CultureInfo.InvariantCulture));
        }

        return bytes.ToArray();
    }

    private static void Write(ZipArchive zip, string path, string text)
    {
        using var entry = zip.CreateEntry(path).Open();
        entry.Write(Encoding.UTF8.GetBytes(text));
    }
}
