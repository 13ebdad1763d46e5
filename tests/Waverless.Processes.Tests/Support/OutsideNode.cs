using System.Diagnostics;
using System.IO.Compression;
using Waverless.Apps;

namespace Waverless.Processes.Support;

/// <summary>A node with a web server in a separate process, which can be killed.</summary>
internal sealed class OutsideNode : IAsyncDisposable
{
    private readonly Process _process;
    private readonly string _folder;

    private OutsideNode(Process process, string folder, Uri address)
    {
        (_process, _folder) = (process, folder);
        Http = new HttpClient { BaseAddress = address, Timeout = TimeSpan.FromMinutes(3) };
    }

    public HttpClient Http { get; }

    public static async Task<OutsideNode> StartAsync()
    {
        const string Announced = "listens on ";
        var folder = Directory.CreateTempSubdirectory("waverless-outside-").FullName;
        // Starts a process group, like a shell or a service manager.
        string[] arguments = [ProcessPackage.CrashNode, "--data", folder];
        var start = new ProcessStartInfo("setsid", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
        };
        var process = Process.Start(start)!;
        string? line;
        do
        {
            line = await process.StandardOutput.ReadLineAsync(
                TestContext.Current.CancellationToken
            );
            Assert.True(line is not null, "The node exited before it was ready.");
        } while (!line.StartsWith(Announced, StringComparison.Ordinal));

        // Reads and ignores further output, so that the process does not block.
        _ = process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        return new OutsideNode(process, folder, new Uri(line[Announced.Length..]));
    }

    /// <summary>Uploads a package and waits until it is active.</summary>
    public async Task DeployAsync(AppPackage package)
    {
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach (var (path, content) in package.Files)
            {
                using var entry = zip.CreateEntry(path).Open();
                entry.Write(content.Span);
            }
        }

        var app = package.Manifest.Name;
        using var form = new MultipartFormDataContent
        {
            { new ByteArrayContent(bytes.ToArray()), app, $"{app}.zip" },
        };
        using var response = await Http.PostAsync("/appmgmt/upload_app", form);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Kills the node but not its child processes.</summary>
    public async Task KillAsync()
    {
        _process.Kill(entireProcessTree: false);
        await _process.WaitForExitAsync();
    }

    /// <summary>Kills the whole process group.</summary>
    public async Task KillGroupAsync()
    {
        Signals.Send($"-{_process.Id}", Signals.Kill);
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Http.Dispose();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
