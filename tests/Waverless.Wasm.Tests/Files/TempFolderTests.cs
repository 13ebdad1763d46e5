using Waverless.Invocations;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Files;

/// <summary>A C program uses its temporary folder. Negative results are error numbers of WASI.</summary>
public sealed class TempFolderTests : IDisposable
{
    private readonly FileGuest _guest = new();

    public TempFolderTests() => _guest.Add("prices", "tea");

    public void Dispose() => _guest.Dispose();

    [Fact]
    public async Task Each_invocation_starts_with_an_empty_temporary_folder()
    {
        await using var app = await _guest.LoadAsync();

        await FileGuest.CheckAsync(
            app,
            "open 0 /tmp/a wc; say 0 hi = 2; print tmp/a = hi,0; list /tmp = .,..,a,3"
        );
        await FileGuest.CheckAsync(app, "list /tmp = .,..,2");
        Assert.Single(Directory.GetFileSystemEntries(_guest.Folder));
    }

    [Fact]
    public async Task The_files_of_the_package_stay_read_only_and_are_listed_alone()
    {
        await using var app = await _guest.LoadAsync();

        await FileGuest.CheckAsync(
            app,
            "list / = prices,1; print /files/prices = tea,0; print /tmp/../prices = tea,0",
            "open 0 new wc = -69; open 0 prices wt = -69; unlink prices = -69; mkdir a = -69",
            "rename prices /tmp/a = -69; link prices /tmp/a = -75; rmdir /tmp = -69; mkdir /tmp = -20",
            "open 0 prices rw; say 0 x = -8; resize 0 0 = -69",
            "symlink ../prices /tmp/a; open 0 /tmp/a wt = -69; print /tmp/a = tea,0"
        );
    }

    [Fact]
    public async Task A_folder_named_tmp_in_the_package_seeds_the_temporary_folder()
    {
        _guest.Add("tmp/a", "old");
        await using var app = await _guest.LoadAsync();

        await FileGuest.CheckAsync(app, "open 0 /tmp/a wa; say 0 er = 2; print /tmp/a = older,0");
        await FileGuest.CheckAsync(app, "print /tmp/a = old,0");
    }

    [Fact]
    public async Task A_file_named_tmp_in_the_package_stays_readable()
    {
        _guest.Add("tmp", "old");
        await using var app = await _guest.LoadAsync();

        await FileGuest.CheckAsync(app, "print tmp = old,0; open 0 tmp wt = -69");
    }

    [Fact]
    public async Task A_quota_of_zero_removes_the_temporary_folder()
    {
        await using var app = await _guest.LoadAsync(new() { TempBytes = 0 });

        await FileGuest.CheckAsync(app, "exists /tmp = -44");
    }

    [Fact]
    public async Task Writable_files_are_a_private_copy_that_counts_from_the_first_change()
    {
        _guest.Add("large", new string('a', 101));
        await using var app = await _guest.LoadAsync(
            new() { HasWritableFiles = true, TempBytes = 100 }
        );

        await FileGuest.CheckAsync(
            app,
            "open 0 large rw; say 0 x = -51; rename large moved; open 0 moved wt; say 0 x = 1",
            "open 0 prices w; say 0 s = 1; print prices = sea,0; unlink prices"
        );
        await FileGuest.CheckAsync(app, "print prices = tea,0; list / = .,..,large,prices,tmp,5");
    }

    [Fact]
    public async Task The_quota_counts_names_gaps_and_removed_files_that_are_open()
    {
        await using var app = await _guest.LoadAsync(new() { TempBytes = 2_000 });

        await FileGuest.CheckAsync(
            app,
            "open 0 /tmp/a rwc; write 0 1488 = 1488; write 0 1 = -51; mkdir /tmp/d = -51",
            "rename /tmp/a /tmp/b; resize 0 0; resize 0 1489 = -51; allocate 0 1489 = -51",
            $"seek 0 1488 0 = 1488; write 0 1 = -51; resize 0 {long.MaxValue} = -51",
            $"seek 0 {long.MaxValue} 0 = {long.MaxValue}; write 0 1 = -22; read 0 1",
            "resize 0 1488; unlink /tmp/b; open 1 /tmp/c wc; write 1 1 = -51",
            "close 0; write 1 1488 = 1488"
        );
        Assert.Contains(
            "2000 bytes. Raise 'wasi: temp'",
            Assert.Single(app.Host.Logged).Message,
            default
        );
    }

    [Fact]
    public async Task The_default_quota_applies_without_a_setting()
    {
        await using var app = await _guest.LoadAsync();

        const long Room = TempQuota.DefaultBytes - TempQuota.EntryBytes;
        await FileGuest.CheckAsync(
            app,
            $"open 0 /tmp/a wc; resize 0 {Room}; resize 0 {Room + 1} = -51"
        );
    }

    [Fact]
    public async Task A_node_without_room_fails_the_invocation_as_overloaded()
    {
        await using var app = await _guest.LoadAsync(nodeBytes: 1_000);

        var space = ((LoadedWasmApp)app.Loaded).TempSpace;
        Assert.True(space.TryReserve(600));
        var result = await app.InvokeAsync("run", Payload.FromText("mkdir /tmp/a"));
        space.Release(600);

        Assert.Equal(InvocationStatus.Overloaded, result.Status);
        await FileGuest.CheckAsync(app, "mkdir /tmp/a; mkdir /tmp/b = -51");
    }

    [Fact]
    public async Task Every_ending_returns_the_space_to_the_node()
    {
        await using var app = await _guest.LoadAsync();

        foreach (var ending in new[] { "exit 0", "exit 3", "abort", "sleep 1000" })
        {
            var script = Payload.FromText(
                $"open 0 /tmp/a wc\nwrite 0 9\nunlink /tmp/a\nmkdir /tmp/b\n{ending}"
            );
            await app.InvokeAsync("run", script, timeout: TimeSpan.FromMilliseconds(200));
            Assert.Equal(0, ((LoadedWasmApp)app.Loaded).TempSpace.Bytes);
        }
    }

    [Fact]
    public async Task Links_and_dots_do_not_lead_out_of_the_root()
    {
        await using var app = await _guest.LoadAsync();

        var outside = $"../../{Path.GetFileName(_guest.Folder)}/prices";
        await FileGuest.CheckAsync(
            app,
            $"symlink /prices /tmp/a = -76; symlink {outside} /tmp/a",
            $"print /tmp/a = -76; print /tmp/{outside} = -76"
        );
    }

    [Fact]
    public async Task A_name_that_ends_with_a_slash_must_be_a_folder()
    {
        await using var app = await _guest.LoadAsync();

        await FileGuest.CheckAsync(
            app,
            "open 0 tmp/a/ wc = -31; open 0 tmp/a wc; open 1 tmp/a/ r = -54",
            "rename tmp/a tmp/b/ = -54; mkdir tmp/c/; rename tmp/c/ tmp/d/"
        );
    }

    [Fact]
    public void Listing_too_many_names_of_the_package_fails()
    {
        _guest.Add("more/a", "");
        using var package = new PackageFiles(new(_guest.Folder), namesMax: 2);

        Assert.Equal(WasiErrno.Success, package.Load(new() { Source = "" }, () => { }));
        Assert.Equal(WasiErrno.Overflow, package.Load(new() { Source = "more" }, () => { }));
    }

    [Fact]
    public async Task Long_paths_names_and_chains_of_links_are_refused()
    {
        await using var app = await _guest.LoadAsync();

        var name = new string('n', GuestPath.NameBytesMax);
        var path = "tmp".PadRight(GuestPath.BytesMax, '/');
        await FileGuest.CheckAsync(
            app,
            [
                $"mkdir /tmp/{name}; mkdir /tmp/{name}n = -37; exists {path}; exists {path}/ = -37",
                .. Enumerable
                    .Range(0, GuestPath.LinksMax + 1)
                    .Select(n => $"symlink {n} /tmp/{n + 1}"),
                $"mkdir /tmp/0; exists /tmp/{GuestPath.LinksMax}; exists /tmp/{GuestPath.LinksMax + 1} = -32",
            ]
        );
    }

    [Fact]
    public async Task Too_many_open_files_are_refused_and_the_oldest_stays_readable()
    {
        await using var app = await _guest.LoadAsync();

        // The root is open too.
        await FileGuest.CheckAsync(
            app,
            [
                "open 0 prices r",
                .. Enumerable.Repeat("open 1 prices r", GuestFileSystem.OpenFilesMax - 2),
                $"open 2 prices r = -33; read 0 1 = {31 + 't'}; close 1; open 2 prices r",
            ]
        );
    }

    [Fact]
    public async Task A_loop_that_renames_the_entries_of_a_listing_sees_each_once()
    {
        await using var app = await _guest.LoadAsync();

        await FileGuest.CheckAsync(
            app,
            [
                .. Enumerable.Range(0, 500).Select(n => $"mkdir /tmp/{n}"),
                "rename-all /tmp = 502; exists /tmp/499+",
            ]
        );
    }

    [Fact]
    public async Task A_file_can_replace_a_standard_stream()
    {
        await using var app = await _guest.LoadAsync();

        await FileGuest.CheckAsync(
            app,
            "open 0 /tmp/log wc; renumber 0 2; complain oh = 2; say 0 x = -8; print /tmp/log = oh,0"
        );
        Assert.Empty(app.Host.Logged);
        await FileGuest.CheckAsync(app, "complain oh = 2; poll 1000000 = 1");
        Assert.Single(app.Host.Logged);
    }

    [Fact]
    public async Task A_command_gets_its_arguments_and_a_clean_environment()
    {
        await using var app = await _guest.LoadAsync(
            new() { Arguments = ["-n", "", "grün tea"], HasCleanEnvironment = true }
        );

        await FileGuest.CheckAsync(app, "args = run,-n,,grün tea,4; env = 4");
    }
}
