namespace Waverless.Kv;

/// <summary>
/// The size and the counts of a commit's operations. A copy marks a position, so that later operations
/// can be removed.
/// </summary>
internal struct CommitMark
{
    public int Length { get; set; }

    public int Operations { get; private set; }

    public int Conditions { get; private set; }

    public int Mutations { get; private set; }

    public int Events { get; private set; }

    public int Completions { get; private set; }

    public int SystemCount { get; private set; }

    public bool ReadsBeforeWrite { get; private set; }

    public bool HasDeadlines { get; private set; }

    public bool HasTransfers { get; set; }

    public void Count(CommitTag tag, KeyArea area, EventCondition condition)
    {
        Operations++;
        SystemCount += (int)area;
        switch (tag)
        {
            case <= CommitTag.RequireRangeUnchanged or CommitTag.RequireEvent:
                Conditions++;
                ReadsBeforeWrite = true;
                break;
            case CommitTag.Quota
            or CommitTag.TenantQuota
            or CommitTag.RecordQuota
            or CommitTag.RequireOpen:
                ReadsBeforeWrite = true;
                break;
            case CommitTag.DeferredMax or CommitTag.Writer or CommitTag.Relocate:
                break;
            case <= CommitTag.Expire:
                Mutations++;
                ReadsBeforeWrite |=
                    tag is CommitTag.DeleteIfRevision or CommitTag.Expire
                    || (tag == CommitTag.Delete && area == KeyArea.System);
                HasDeadlines |= tag is CommitTag.PutUntil or CommitTag.PutFor;
                break;
            case <= CommitTag.Accept:
                Events++;
                ReadsBeforeWrite |= tag == CommitTag.Accept || condition != EventCondition.Always;
                HasDeadlines |= condition == EventCondition.RecordWasAbsent;
                break;
            default:
                Completions++;
                break;
        }
    }

    public void Count(in CommitMark other)
    {
        Operations += other.Operations;
        Conditions += other.Conditions;
        Mutations += other.Mutations;
        Events += other.Events;
        Completions += other.Completions;
        SystemCount += other.SystemCount;
        ReadsBeforeWrite |= other.ReadsBeforeWrite;
        HasDeadlines |= other.HasDeadlines;
        HasTransfers |= other.HasTransfers;
    }
}
