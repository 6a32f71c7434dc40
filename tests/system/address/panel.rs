//! Any two of five operators can be down, silent or wrong without effect on the result. Tested with
//! the real program and real sockets.

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab, PacketAction, echo};

const OPERATORS: u8 = 5;
const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// How the selected operators fail.
#[derive(Clone, Copy, Debug)]
enum Ill {
    /// They refuse every connection.
    Dead,
    /// They drop all packets.
    Silent,
    /// They all report the same wrong address.
    Colluding,
    /// Each reports a different wrong address.
    Lying,
}

/// A home network, five operators that can fail, and a provider that always works.
struct FiveOperators {
    lab: NetworkLab,
    fake: FakeCloudflare,
    folder: Folder,
    runs: std::cell::Cell<u32>,
    _servers: Vec<TestHttpServer>,
}

impl FiveOperators {
    fn new() -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)?;
        let fake = FakeCloudflare::new();
        fake.add_token(TOKEN, FakePermissions::all());
        fake.add_zone(FakeZone::new("example.com"));
        fake.add_record(
            "example.com",
            FakeRecord::new("A", "home.example.com", "203.0.113.5").comment("dynflare"),
        );
        let provider = TestHttpServer::http_on(
            lab.listen(LabHost::INTERNET, "198.51.100.90:80"),
            fake.handler(),
        );
        let mut servers = vec![provider];
        for number in 1..=OPERATORS {
            let listen =
                |port: u16| lab.listen(LabHost::INTERNET, &format!("198.51.100.{number}0:{port}"));
            servers.push(echo(listen(80)));
            let lie = |text: String| handler(move |_| std::future::ready(reply(200, text.clone())));
            servers.push(TestHttpServer::http_on(listen(81), lie("203.0.113.66".to_owned())));
            servers.push(TestHttpServer::http_on(listen(82), lie(format!("203.0.113.1{number}0"))));
        }
        let folder = Folder::new();
        Some(Self { lab, fake, folder, runs: std::cell::Cell::new(0), _servers: servers })
    }

    /// Makes these operators fail in this way, and the others work.
    fn sicken(&self, operators: &[u8], ill: Ill) {
        self.lab.unblock(LabHost::INTERNET);
        self.lab.nft(LabHost::INTERNET, "table ip lie {}\ndelete table ip lie");
        for number in operators {
            let to = format!("ip daddr 198.51.100.{number}0 tcp dport 80");
            match ill {
                Ill::Dead => self.lab.block(LabHost::INTERNET, &to, PacketAction::Reject),
                Ill::Silent => self.lab.block(LabHost::INTERNET, &to, PacketAction::Drop),
                Ill::Colluding | Ill::Lying => {
                    let port = if matches!(ill, Ill::Colluding) { 81 } else { 82 };
                    self.lab.nft(
                        LabHost::INTERNET,
                        &format!(
                            "table ip lie {{\n\
                             chain pre {{\n\
                             type nat hook prerouting priority -100;\n\
                             }}\n\
                             }}\n\
                             add rule ip lie pre {to} redirect to :{port}"
                        ),
                    );
                }
            }
        }
    }

    /// Runs the program with a new state directory. With the saved state, the safety checks would
    /// block so many changes.
    fn update(&self) -> TestOutput {
        let run = self.runs.get();
        self.runs.set(run + 1);
        let pool: Vec<String> =
            (1..=OPERATORS).map(|number| format!("\"url:http://198.51.100.{number}0/\"")).collect();
        let text = format!(
            "version = 1\n\
             records = [\"cloudflare:example.com:A:home\"]\n\
             pool = [{}]\n\
             allow = [\"203.0.113.0/24\"]\n\
             state_dir = \"{}/{run}\"\n\
             [providers.cloudflare]\n\
             base_url = \"http://198.51.100.90/client/v4\"\n\
             token = \"{TOKEN}\"\n",
            pool.join(", "),
            self.folder.path().display()
        );
        let file = self.folder.path().join("dynflare.toml").display().to_string();
        std::fs::write(&file, text).expect("the file can be written");
        self.lab.run(LabHost::HOME, dynflare(["update", "--config", &file]))
    }

    fn contents(&self) -> Vec<String> {
        self.fake.contents("example.com", "home.example.com", "A")
    }
}

/// All combinations of `size` operators.
fn subsets(size: u32) -> Vec<Vec<u8>> {
    let all = (0..1_u8 << OPERATORS).filter(|set| set.count_ones() == size);
    all.map(|set| (1..=OPERATORS).filter(|number| set & (1 << (number - 1)) != 0).collect())
        .collect()
}

#[dynflare_testkit::test(multi_thread)]
async fn any_two_of_five_operators_can_fail_without_effect_on_the_result() {
    let Some(world) = FiveOperators::new() else { return };
    let truths = ["203.0.113.6", "203.0.113.5"];
    let sets: Vec<Vec<u8>> = (0..=2).flat_map(subsets).collect();
    assert_eq!(sets.len(), 16);
    let mut next = truths.iter().cycle();
    for ill in [Ill::Dead, Ill::Silent, Ill::Colluding, Ill::Lying] {
        for set in &sets {
            // The address changes every time, so that the record must follow it.
            let truth = *next.next().expect("the addresses repeat");
            world.lab.set_wan(truth.parse().expect("an address"));
            world.sicken(set, ill);
            let output = world.update();
            assert_eq!(output.code, 0, "{set:?} {ill:?}: {}", output.text());
            assert_eq!(world.contents(), [truth], "{set:?} {ill:?}: {}", output.text());
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn writes_nothing_if_three_of_five_operators_are_down_or_disagree() {
    let Some(world) = FiveOperators::new() else { return };
    world.lab.set_wan("203.0.113.6".parse().expect("an address"));
    for ill in [Ill::Dead, Ill::Lying] {
        for set in subsets(3) {
            world.sicken(&set, ill);
            let output = world.update();
            assert_eq!(output.code, 3, "{set:?} {ill:?}: {}", output.text());
            assert_eq!(world.contents(), ["203.0.113.5"], "{set:?} {ill:?}: {}", output.text());
        }
    }
    assert_eq!(world.fake.writes(), []);
}
