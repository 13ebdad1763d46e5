using System.IO.Compression;
using Waverless.Released.Building;
using Waverless.Shared;

namespace Waverless.Released;

/// <summary>Records a release's program, data and results for Waverless.Releases.Tests.</summary>
internal static class Recording
{
    public static async Task RunAsync(ProgramTree tree, Report report)
    {
        await tree.PrepareAsync();
        var project = tree.Projects.Single(file =>
            ProgramTree.Name(file) == ProgramTree.RecordedProgram
        );
        await tree.BuildOriginalAsync([project]);
        var program = tree.AssemblyOf(project, Form.Original);
        var folder = Path.Combine(tree.Root, "recording");
        var content = Path.Combine(folder, "content");
        Repository.Clear(folder);
        Directory.CreateDirectory(content);
        File.Copy(program, Path.Combine(content, Path.GetFileName(program)));

        await StartAsync("write", "disk");
        await Command.RunAsync(folder, "cp", "-a", "disk", Path.Combine(content, "data"));

        // The diagnostic logs of RocksDB contain local paths.
        Repository.Files(content, "LOG*", "data").ToList().ForEach(File.Delete);
        var results = await ReadAsync("disk");
        if (tree.Release.IsNumbered)
        {
            using var server = PostgresServer.MissingReason is { } reason
                ? throw new CheckException(reason)
                : PostgresServer.Start("fsync=off");
            var database = $"Database={server.ConnectionString}";
            await StartAsync("write", "writer", database);
            File.Copy(server.Dump("postgres"), Path.Combine(content, "database.sql"));
            if (await ReadAsync("reader", database) != results)
            {
                throw new CheckException(
                    $"The results on disk and on PostgreSQL differ. See {folder}."
                );
            }
        }

        var target = Path.Combine(Repository.ShortCheck, "Recorded", tree.Release.Name);
        File.Delete($"{target}.zip");
        await ZipFile.CreateFromDirectoryAsync(content, $"{target}.zip");
        await File.WriteAllTextAsync($"{target}.txt", results);
        report.Pass(1);
        report.Print($"{tree.Release.Name}: recorded\n{results}");

        Task StartAsync(string phase, string data, params string[] settings) =>
            Command.RunAsync(folder, ["dotnet", program, phase, data, .. settings]);

        async Task<string> ReadAsync(string data, params string[] settings)
        {
            await StartAsync("read", data, settings);
            return await File.ReadAllTextAsync(Path.Combine(folder, data, "results.txt"));
        }
    }
}
