using Waverless.Processes.Checkpoints;

namespace Waverless.Processes;

/// <summary>Files for fast starts are kept for the next start of the node, up to a limit.</summary>
public sealed class StartFoldersTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("waverless-starts-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_folder_in_use_at_shutdown_is_reused_after_a_restart()
    {
        var first = Open();
        File.WriteAllText(Path.Combine(first.Take("shop", "1").Path, "kept"), "x");
        Assert.True(File.Exists(Path.Combine(Open().Take("shop", "1").Path, "kept")));
    }

    [Fact]
    public void The_folder_of_a_replaced_version_is_deleted()
    {
        var folders = Open();
        var old = folders.Take("shop", "1");
        var current = folders.Take("shop", "2");
        Assert.True(Directory.Exists(old.Path));
        folders.Return(old, isKept: false);
        folders.Return(current, isKept: true);
        Assert.False(Directory.Exists(old.Path));
        Assert.True(Directory.Exists(current.Path));
        Open().Take("shop", "3");
        Assert.False(Directory.Exists(current.Path));
    }

    [Fact]
    public void Two_loads_of_one_version_do_not_share_a_folder()
    {
        var folders = Open();
        Assert.NotEqual(folders.Take("shop", "1").Path, folders.Take("shop", "1").Path);
    }

    [Fact]
    public void Exceeding_the_size_limit_deletes_the_least_recently_used_folders()
    {
        var folders = Open();
        var apps = Enumerable.Range(0, 5).Select(number => folders.Take($"app{number}", "1"));
        var taken = apps.ToList();
        foreach (var folder in taken)
        {
            File.WriteAllBytes(Path.Combine(folder.Path, "kept"), new byte[40]);
            folders.Return(folder, isKept: true);
        }

        Assert.Equal(
            [false, false, false, true, true],
            taken.Select(folder => Directory.Exists(folder.Path))
        );
    }

    [Fact]
    public void A_seal_is_invalid_for_missing_files_changed_files_or_another_tool()
    {
        File.WriteAllText(Path.Combine(_root, "pages"), "all of it");
        Assert.False(Seal.IsValid(_root, "tool 1", isThorough: false));
        Seal.Write(_root, "tool 1");
        Assert.True(Seal.IsValid(_root, "tool 1", isThorough: true));
        Assert.False(Seal.IsValid(_root, "tool 2", isThorough: false));
        File.WriteAllText(Path.Combine(_root, "pages"), "ALL of it");
        Assert.True(Seal.IsValid(_root, "tool 1", isThorough: false));
        Assert.False(Seal.IsValid(_root, "tool 1", isThorough: true));
        File.WriteAllText(Path.Combine(_root, "pages"), "all");
        Assert.False(Seal.IsValid(_root, "tool 1", isThorough: false));
        File.Delete(Path.Combine(_root, "pages"));
        Assert.False(Seal.IsValid(_root, "tool 1", isThorough: false));
    }

    /// <summary>Opens the folders like a node at its start.</summary>
    private StartFolders Open() => new(_root, bytesMax: 100, TimeProvider.System);
}
