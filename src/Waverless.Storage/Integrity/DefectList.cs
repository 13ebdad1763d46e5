using Waverless.Maintenance;

namespace Waverless.Storage.Integrity;

/// <summary>Counts the defects of a store and collects descriptions of the first ones.</summary>
internal sealed class DefectList
{
    private readonly List<string> _descriptions = [];

    /// <summary>Number of defects.</summary>
    public long Count { get; private set; }

    /// <summary>Descriptions of the first defects.</summary>
    public IReadOnlyList<string> Descriptions => _descriptions;

    /// <summary>Adds a defect.</summary>
    public void Add(string defect)
    {
        Count++;
        if (_descriptions.Count < IntegrityReport.DefectsMax)
        {
            _descriptions.Add(defect);
        }
    }
}
