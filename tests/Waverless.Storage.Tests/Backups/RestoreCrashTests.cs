namespace Waverless.Storage.Backups;

/// <summary>
/// An interrupted restore leaves either the complete old store or the complete new one.
/// </summary>
public sealed class RestoreCrashTests : IAsyncDisposable
{
    private readonly BackupPlace _place = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static TheoryData<string, bool> Steps =>
        [
            .. from step in Enum.GetNames<RestoreStep>()
            from withPackages in new[] { false, true }
            select (step, withPackages),
        ];

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    [FullRunTheory]
    [MemberData(nameof(Steps))]
    public async Task An_exception_at_any_restore_step_leaves_the_old_or_the_restored_store(
        string stepName,
        bool withPackages
    )
    {
        var step = Enum.Parse<RestoreStep>(stepName);
        await PrepareAsync(withPackages);
        await Assert.ThrowsAsync<NotSupportedException>(() => RestoreAsync(step));
        await AssertOldOrNewAsync(step, withPackages);

        // After an interruption, the next restore succeeds.
        await StoreBackup.RestoreAsync(_place.Backup, _place.Store, TimeProvider.System, Ct);
        await AssertOldOrNewAsync(RestoreStep.Moved, withPackages);
    }

    [DeepRunTheory]
    [MemberData(nameof(Steps))]
    public async Task A_crash_at_any_restore_step_leaves_the_old_or_the_restored_store(
        string stepName,
        bool withPackages
    )
    {
        await PrepareAsync(withPackages);
        using (
            var child = ChildProcess.Start($"{ChildProcess.RestoreRole}{stepName}", _place.Store)
        )
        {
            Assert.Equal(stepName, await child.ReadLineAsync(Ct));
            Assert.Null(await child.ReadLineAsync(Ct));
        }

        await AssertOldOrNewAsync(Enum.Parse<RestoreStep>(stepName), withPackages);
    }

    [FullRunFact]
    public async Task A_pending_restore_of_an_earlier_version_keeps_the_replaced_store_and_warns()
    {
        await PrepareAsync(withPackages: true);
        await Assert.ThrowsAsync<NotSupportedException>(() => RestoreAsync(RestoreStep.Decided));
        File.Delete(Path.Combine(BackupLayout.Restored(_place.Store), BackupLayout.MarkFile));
        using var log = new Recovery.LogLines();
        Engine
            .RocksFolder.Open(
                new() { Folder = _place.Store, Logger = log },
                Recovery.FolderClaim.Acquire(_place.Store)
            )
            .Dispose();

        var kept = _place.Store + ".kept-1";
        Assert.Contains(log.Lines, line => line.Contains(kept, StringComparison.Ordinal));
        await AssertOldOrNewAsync(RestoreStep.Moved, withPackages: true);
        await using var old = await _place.OpenAsync(Path.Combine(kept, BackupLayout.Store));
        await BackupPlace.AssertOldAsync(old);
    }

    private async Task PrepareAsync(bool withPackages)
    {
        await _place.PrepareAsync();
        if (!withPackages)
        {
            return;
        }

        // Repeats the backup, now with another folder next to the store.
        Directory.Delete(_place.Backup, recursive: true);
        Write("in the backup");
        await using (var engine = await _place.OpenAsync())
        {
            await BackupPlace.PutAsync(
                engine,
                BackupPlace.P,
                "count",
                $"{BackupPlace.Counted - 1}"
            );
            await engine.BackupAsync(
                _place.Backup,
                [(BackupLayout.Packages, Path.Combine(_place.Root, BackupLayout.Packages))],
                Ct
            );
            await BackupPlace.PutAsync(engine, BackupPlace.P, "count", "after");
        }

        Write("of later");
    }

    private Task<BackupManifest> RestoreAsync(RestoreStep end) =>
        new StoreRestore(_place.Backup, _place.Store, DateTimeOffset.UnixEpoch)
        {
            Reached = step =>
            {
                if (step == end)
                {
                    throw new NotSupportedException();
                }
            },
        }.RunAsync(Ct);

    private async Task AssertOldOrNewAsync(RestoreStep step, bool withPackages)
    {
        await using var engine = await _place.OpenAsync();
        if (step < RestoreStep.Decided)
        {
            await BackupPlace.AssertOldAsync(engine);
            Assert.Equal(withPackages ? "of later" : null, Read());
        }
        else
        {
            await BackupPlace.AssertRestoredAsync(engine);
            Assert.Equal(withPackages ? "in the backup" : null, Read());
            Assert.False(Directory.Exists(BackupLayout.Restored(_place.Store)));
            Assert.False(Directory.Exists(BackupLayout.Replaced(_place.Store)));
        }
    }

    private string Package => Path.Combine(_place.Root, BackupLayout.Packages, "shop", "v.zip");

    private void Write(string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Package)!);
        File.WriteAllText(Package, text);
    }

    private string? Read() => File.Exists(Package) ? File.ReadAllText(Package) : null;
}
