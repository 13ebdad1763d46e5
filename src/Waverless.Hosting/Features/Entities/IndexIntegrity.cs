using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.Hosting.Entities;

/// <summary>Adds the defects of entity indexes to the result of an integrity check.</summary>
internal static class IndexIntegrity
{
    public static async Task<IntegrityReport> AddToAsync(
        Task<IntegrityReport> checking,
        IStorageEngine engine,
        EntityCatalog catalog,
        AppCatalog apps,
        CancellationToken ct
    )
    {
        var report = await checking;
        var (count, defects) = (report.DefectCount, report.Defects.ToList());
        foreach (var partition in engine.Partitions.ToList())
        {
            void Add(string defect)
            {
                count++;
                if (defects.Count < IntegrityReport.DefectsMax)
                {
                    defects.Add($"{partition}: {defect}");
                }
            }

            try
            {
                var layout = AppLayouts.Of(apps.Current, partition.App).Stored;
                using var snapshot = await engine.SnapshotAsync(
                    partition with
                    {
                        Epoch = layout.Epoch,
                    },
                    default,
                    ct
                );
                var audit = new IndexAudit(
                    snapshot,
                    (layout, partition.Number),
                    catalog.Of(partition.App),
                    Add,
                    ct
                );
                await audit.RunAsync();
                if (apps.Current.Apps.GetValueOrDefault(partition.App)?.Manifest.HasTenants == true)
                {
                    await audit.RunForTenantsAsync();
                }
            }
            catch (StorageException failure) when (failure.Error == StorageError.Unavailable)
            {
                // This node no longer owns the partition.
            }
            catch (Exception failure)
                when (!report.IsSound && failure is not OperationCanceledException)
            {
                // Damaged records cannot be read, and the report already lists the damage.
            }
        }

        return count == report.DefectCount
            ? report
            : report with
            {
                DefectCount = count,
                Defects = defects,
            };
    }
}
