using Waverless.Entities;

namespace Waverless.Hosting.Entities.Renamed;

[Entity("client_{Id}")]
internal sealed partial record Client(int Id, string Name, decimal? Credit, First.Tier Tier);
