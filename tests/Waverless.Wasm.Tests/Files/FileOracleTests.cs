namespace Waverless.Wasm.Files;

/// <summary>Compares the files of guests with the real file system.</summary>
public sealed class FileOracleTests
{
    [FullRunTheory]
    [InlineData("tmp")]
    [InlineData("work")]
    public async Task Random_operations_have_the_same_results_as_on_Linux(string folder)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems have other error numbers.");
        using var guest = Seeded(folder);
        await using var app = await guest.LoadAsync(new() { HasWritableFiles = folder != "tmp" });
        for (var seed = 0; seed < DeepRun.Choose(15, 200); seed++)
        {
            using var copy = Seeded(folder);
            using var real = new LinuxFiles(copy.Folder);
            var steps = Commands(new Random(seed), folder, real)
                .Take(400)
                .Select(command => (Command: command, Result: real.Run(command)))
                .ToList();

            var results = await FileGuest.RunAsync(
                app,
                [.. steps.Select(step => step.Command), $"list {folder}"]
            );

            foreach (var (index, (command, expected)) in steps.Index())
            {
                Assert.Equal(
                    (seed, index, command, expected),
                    (seed, index, command, results[index])
                );
            }

            var names = Directory
                .GetFileSystemEntries(Path.Combine(copy.Folder, folder))
                .Select(Path.GetFileName);
            Assert.Equal(names.Order(), results[^1].Split(',')[2..^1].Order());
        }
    }

    private static FileGuest Seeded(string folder)
    {
        var guest = new FileGuest();
        guest.Add($"{folder}/a/b", "short");
        guest.Add($"{folder}/b", string.Join(',', Enumerable.Range(0, 8_000)));
        return guest;
    }

    private static IEnumerable<string> Commands(Random random, string folder, LinuxFiles real)
    {
        while (true)
        {
            var (slot, path) = (random.Next(3), AnyPath());
            if (random.Next(6) == 0)
            {
                yield return $"close {slot}";

                // Kernels differ in seeks in folders, and in errors for a slash in open and rename.
                yield return $"open {slot} {path.TrimEnd('/')} "
                    + Pick("r", "rw", "rwc", "rwc", "wcx", "rwct", "rwca");
                yield return real.IsFolder(path) ? $"close {slot}" : $"read {slot} {Size()}";
            }

            yield return Pick(
                $"write {slot} {Size()}",
                $"write {slot} {Size()}",
                $"read {slot} {Size()}",
                $"pread {slot} 65536 {Size() - 1}",
                $"seek {slot} {Size() - 50} {random.Next(3)}",
                $"resize {slot} {Size() - 1}",
                $"mkdir {path}",
                $"rmdir {path}",
                $"unlink {path}",
                $"rename {path.TrimEnd('/')} {AnyPath().TrimEnd('/')}",
                $"link {path} {AnyPath()}",
                $"symlink {Name()}{Pick("", "/" + Name())} {path}",
                $"readlink {path}",
                $"exists {path}"
            );
        }

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
        string Name() => Pick("a", "b", "c");
        int Size() =>
            random.Next(3) switch
            {
                0 => random.Next(1, 100),
                1 => random.Next(16_383, 16_387),
                _ => random.Next(1, 50_000),
            };

        // Links lead only downwards, so a single '..' after a name stays in the folder.
        string AnyPath() =>
            $"{folder}/{Pick("", "", "", "./", $"{Name()}/", $"{Name()}/../", $"a//{Name()}/")}{Name()}"
            + (random.Next(12) == 0 ? "/" : "");
    }
}
