using System.Net;
using System.Net.Sockets;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>Processes are restored from a checkpoint instead of being started.</summary>
[ExpectsLog(LogId.ProcessEnded)]
public sealed class CheckpointTests
{
    private const UnixFileMode UserOnly =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private const int Idle = 6004;
    private const int Made = 6008;
    private const int NotMade = 6009;
    private const int NotRestored = 6010;

    [Fact]
    public async Task Later_processes_are_restored_with_the_state_at_the_checkpoint()
    {
        await Criu.RequireAsync();
        await using var node = await RememberingApp.StartAsync();
        Assert.Equal("before", await node.TextAsync("remember", "before"));
        await LoggedAsync(node, Made);
        Assert.Equal("before", await node.TextAsync("remember", "after"));
        for (var life = 0; life < 2; life++)
        {
            await RememberingApp.DieAsync(node);
            Assert.Equal("before", await node.TextAsync("remember", "later"));
        }

        Assert.DoesNotContain(node.Logs.GetSnapshot(), log => log.Id.Id is NotMade or NotRestored);
    }

    [Fact]
    public async Task Processes_of_one_checkpoint_draw_different_random_numbers()
    {
        await Criu.RequireAsync();
        await using var node = await RememberingApp.StartAsync();
        await node.TextAsync("remember", "");
        await LoggedAsync(node, Made);
        var drawn = new List<string>();
        for (var life = 0; life < 3; life++)
        {
            drawn.AddRange((await node.TextAsync("draw")).Split(' '));
            await RememberingApp.DieAsync(node);
        }

        Assert.Equal(drawn.Count, drawn.Distinct().Count());
    }

    [Fact]
    [ExpectsLog(LogId.ProcessOutput)]
    public async Task A_restored_process_has_its_output_logged_and_its_children_stopped_with_the_node()
    {
        await Criu.RequireAsync();
        var mark = $"left-{Guid.NewGuid():N}";
        await using (var node = await RememberingApp.StartAsync())
        {
            await node.TextAsync("remember", "");
            await LoggedAsync(node, Made);
            await RememberingApp.DieAsync(node);
            await node.TextAsync("say", "from another life");
            await Eventually.HoldsAsync(() =>
                Task.FromResult(
                    node.Logs.GetSnapshot().Any(log => log.Message == "from another life")
                )
            );
            await node.TextAsync("leave_child", mark);
            Assert.True(IsThere(mark));
        }

        await Eventually.HoldsAsync(() => Task.FromResult(!IsThere(mark)));
    }

    [Fact]
    [ExpectsLog(LogId.ProcessRestoreFailed)]
    public async Task An_unrestorable_checkpoint_is_deleted_and_the_app_starts_normally()
    {
        await Criu.RequireAsync();
        await using var node = await RememberingApp.StartAsync();
        await node.TextAsync("remember", "before");
        await LoggedAsync(node, Made);
        var image = Assert.Single(await ImagesAsync(node));
        foreach (var pages in Directory.EnumerateFiles(image, "pages-*"))
        {
            await File.WriteAllBytesAsync(pages, []);
        }

        await RememberingApp.DieAsync(node);
        Assert.Equal("anew", await node.TextAsync("remember", "anew"));
        await RememberingApp.DieAsync(node);
        Assert.Equal("again", await node.TextAsync("remember", "again"));
        Assert.Single(node.Logs.GetSnapshot(), log => log.Id.Id == NotRestored);
        Assert.Empty(await ImagesAsync(node));
    }

    [Fact]
    public async Task A_restarted_node_reuses_a_checkpoint_unless_its_files_have_changed()
    {
        await Criu.RequireAsync();
        var data = Directory.CreateTempSubdirectory("waverless-kept-").FullName;
        await using (var node = await RememberingApp.StartAsync(data: data))
        {
            await node.TextAsync("remember", "before");
            await LoggedAsync(node, Made);
        }

        await using (var node = await RememberingApp.StartAsync(data: data))
        {
            Assert.Equal("before", await node.TextAsync("remember", "after"));
            var image = Assert.Single(await ImagesAsync(node));
            var pages = Directory.EnumerateFiles(image, "pages-*").First();
            await using var file = File.OpenWrite(pages);
            file.WriteByte(42);
        }

        await using (var node = await RememberingApp.StartAsync(data: data))
        {
            Assert.Equal("anew", await node.TextAsync("remember", "anew"));
            await LoggedAsync(node, Made);
        }

        Directory.Delete(data, recursive: true);
    }

    [Fact]
    [ExpectsLog(LogId.ProcessRestoreFailed)]
    public async Task After_a_failed_restore_the_restarted_node_creates_a_new_checkpoint()
    {
        await Criu.RequireAsync();
        var data = Directory.CreateTempSubdirectory("waverless-kept-").FullName;
        await using (var node = await RememberingApp.StartAsync(data: data))
        {
            await node.TextAsync("remember", "before");
            await LoggedAsync(node, Made);
            var image = Assert.Single(await ImagesAsync(node));
            var inventory = new FileInfo(Path.Combine(image, "inventory.img"));
            await File.WriteAllBytesAsync(inventory.FullName, new byte[inventory.Length]);
            await RememberingApp.DieAsync(node);
            Assert.Single(node.Logs.GetSnapshot(), log => log.Id.Id == NotRestored);
        }

        await using (var node = await RememberingApp.StartAsync(data: data))
        {
            await node.TextAsync("remember", "anew");
            await LoggedAsync(node, Made);
        }

        Directory.Delete(data, recursive: true);
    }

    [Fact]
    [ExpectsLog(LogId.ProcessCheckpointFailed)]
    public async Task A_failed_checkpoint_is_logged_and_the_process_keeps_running()
    {
        await Criu.RequireAsync();
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        await using var node = await RememberingApp.StartAsync();
        await node.TextAsync("remember", "before");
        await node.TextAsync("spoil", $"{((IPEndPoint)other.LocalEndpoint).Port}");
        await LoggedAsync(node, NotMade);
        Assert.Equal("before", await node.TextAsync("remember", "after"));
        Assert.Empty(await ImagesAsync(node));
    }

    [Fact]
    public async Task A_checkpoint_is_private_to_the_node_user_and_deleted_with_a_temporary_node()
    {
        await Criu.RequireAsync();
        string image;
        await using (var node = await RememberingApp.StartAsync())
        {
            await node.TextAsync("remember", "");
            await LoggedAsync(node, Made);
            image = Assert.Single(await ImagesAsync(node));
            Assert.Equal(UserOnly, ModeOf(image));
            Assert.Equal(UserOnly, ModeOf(Path.GetDirectoryName(image)!));
        }

        Assert.False(Directory.Exists(image));
    }

    [Theory]
    [InlineData("java")]
    [InlineData("dotnet")]
    public async Task Java_and_dotnet_apps_can_be_checkpointed_and_restored(string program)
    {
        await Criu.RequireAsync();
        ProcessPackage.RequireProgram(program);
        var (package, function) =
            program == "java"
                ? (ProcessPackage.OfJar(), "hello")
                : (ProcessPackage.OfFunctions(ProcessPackage.Manifest("echo")), "echo");
        await using var node = await ProcessNode.StartAsync(
            package,
            options =>
            {
                options.Checkpoints = true;
                options.StartTimeout = TimeSpan.FromMinutes(5);
                options.CheckpointTimeout = TimeSpan.FromMinutes(5);
                options.IdleTimeout = TimeSpan.FromSeconds(3);
            }
        );
        Assert.EndsWith("you", await node.TextAsync(function, "you"), StringComparison.Ordinal);
        await LoggedAsync(node, Made);
        await LoggedAsync(node, Idle);
        Assert.EndsWith("me", await node.TextAsync(function, "me"), StringComparison.Ordinal);
        Assert.DoesNotContain(node.Logs.GetSnapshot(), log => log.Id.Id is NotMade or NotRestored);
    }

    [Fact]
    public async Task Without_checkpoints_each_process_starts_with_fresh_state()
    {
        await using var node = await RememberingApp.StartAsync(options =>
            options.Checkpoints = false
        );
        await node.TextAsync("remember", "before");
        await RememberingApp.DieAsync(node);
        Assert.Equal("after", await node.TextAsync("remember", "after"));
        Assert.Empty(await ImagesAsync(node));
    }

    private static UnixFileMode ModeOf(string folder) =>
        OperatingSystem.IsWindows()
            ? throw new PlatformNotSupportedException()
            : File.GetUnixFileMode(folder);

    private static Task LoggedAsync(ProcessNode node, int id) =>
        Eventually.HoldsAsync(() =>
        {
            var logs = node.Logs.GetSnapshot();
            var isLogged = logs.Any(log => log.Id.Id == id);
            var failure = logs.FirstOrDefault(log => log.Id.Id is NotMade or NotRestored);
            Assert.True(isLogged || failure is null, failure?.Message);
            return Task.FromResult(isLogged);
        });

    /// <summary>Returns the checkpoint images, which are next to the files of the app.</summary>
    private static async Task<string[]> ImagesAsync(ProcessNode node)
    {
        var versions = Path.GetDirectoryName(await node.TextAsync("folder"))!;
        return Directory.GetDirectories(versions, "image", SearchOption.AllDirectories);
    }

    private static bool IsThere(string mark) =>
        Directory
            .EnumerateDirectories("/proc")
            .Select(process => Path.Combine(process, "cmdline"))
            .Any(file => Read(file).Contains(mark, StringComparison.Ordinal));

    private static string Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
