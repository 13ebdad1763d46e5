using System.IO.Compression;
using System.Text;
using Microsoft.Playwright;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Actions;

/// <summary>Deployments and rollbacks on the page.</summary>
public sealed class DeployTests(Site site)
{
    private const string Manifest = "fns:\n  fn2:\n    http.post: {call: indirect}\n";

    [DeepRunFact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task An_app_is_deployed_rolled_back_and_removed()
    {
        await using var tab = await site.OpenAsync("apps");
        var files = tab.Page.Locator("input[type=file]");

        await files.SetInputFilesAsync(Zip("tried", Manifest.Replace("http", "htttp", Ordinal)));
        await tab.SeeAsync("tried.zip was rejected");
        await tab.SeeAsync("htttp");
        await tab.AssertAccessibleAsync();
        await files.SetInputFilesAsync(Zip("tried", Manifest));
        await tab.SeeAsync("Deployed tried");
        await files.SetInputFilesAsync(Zip("tried", Manifest + "# the same, newer\n"));
        await tab.Link("tried").ClickAsync();
        await tab.Button("Versions").ClickAsync();
        await tab.Button("Activate").ClickAsync();
        await tab.Button("Switch").ClickAsync();
        await tab.SeeAsync("tried now runs version");

        tab.AssertCalm(provoked: "422");

        await tab.Button("Remove app").ClickAsync();
        await tab.Button("Remove and keep data").ClickAsync();
        await tab.SeeAsync("Removed tried and kept its data");
        await tab.Button("Delete data").ClickAsync();
        await tab.Button("Delete permanently").ClickAsync();
        await tab.SeeAsync("Removed tried and deleted its data");
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static FilePayload Zip(string app, string manifest)
    {
        var wasm = Path.Combine(AppContext.BaseDirectory, "samples/fn2/app.wasm");
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            Add(zip, "app.yaml", Encoding.UTF8.GetBytes(manifest));
            Add(zip, "app.wasm", File.ReadAllBytes(wasm));
        }

        return new()
        {
            Name = app + ".zip",
            MimeType = "application/zip",
            Buffer = bytes.ToArray(),
        };
    }

    private static void Add(ZipArchive zip, string name, byte[] content)
    {
        using var entry = zip.CreateEntry(name).Open();
        entry.Write(content);
    }
}
