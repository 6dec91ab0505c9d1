use super::*;

/// What was `found`, as `LINE:NAME` with spaces between.
fn listed(found: Vec<Reach>) -> String {
    let entry = |Reach { line, target }| match target {
        Target::Database(name) | Target::File { path: name, .. } => format!("{line}:{name}"),
    };
    found.into_iter().map(entry).join(" ")
}

#[test]
fn mysql_statements_that_select_or_change_a_database_are_found() {
    for sql in [
        "USE shop",
        "use `shop`;",
        "SELECT 1;use/**/shop;",
        "CREATE DATABASE /*!32312 IF NOT EXISTS*/ `shop` /*!40100 DEFAULT CHARACTER SET utf8 */;",
        "/*!40000 DROP DATABASE IF EXISTS `shop`*/;",
        "/*M!100100 CREATE OR REPLACE SCHEMA shop */",
        "ALTER DATABASE shop CHARACTER SET latin1",
        "DROP TABLE IF EXISTS a, `shop` . `b`",
        r#"DROP TABLE "shop".b"#,
        "CREATE TABLE shop.shop (shop INT)",
        "CREATE UNIQUE INDEX i ON shop.a (b)",
        "ALTER TABLE a ALTER b SET DEFAULT 1.5, RENAME TO shop.a",
        "RENAME TABLE a TO b, shop.c TO d",
        "TRUNCATE shop.a",
        "INSERT INTO a VALUES ('it\\'s'); REPLACE shop.a VALUES (1)",
        "INSERT IGNORE INTO shop.a SELECT * FROM b",
        "LOAD DATA INFILE 'a.csv' INTO TABLE shop.a",
        "UPDATE a JOIN b ON a.x = b.x, shop.c SET c.y = 1",
        "UPDATE (shop.a JOIN b USING (x)) SET y = 1",
        "DELETE FROM shop.a WHERE a.x = 1",
        "DELETE c.* FROM a JOIN b ON a.x = b.x JOIN shop.c",
        "WITH old AS (SELECT 1) DELETE FROM shop.a",
        "CALL shop.wipe()",
        "CREATE TRIGGER t BEFORE UPDATE ON shop.a FOR EACH ROW SET NEW.x = 1",
        "CREATE TRIGGER t AFTER INSERT ON a FOR EACH ROW DELETE FROM shop.a",
        "CREATE PROCEDURE p() BEGIN TRUNCATE shop.a; END",
        "SET @s = IF(1, 'DROP TABLE shop.a', 'DO 0'); PREPARE s FROM @s; EXECUTE s",
        "EXECUTE IMMEDIATE 'DROP DATABASE shop'",
        "SET sql_mode = 'NO_BACKSLASH_ESCAPES'; DO 'a\\'; USE shop; -- '",
    ] {
        assert_eq!(listed(mysql::reaches(sql.as_bytes())), "1:shop", "{sql}");
    }

    let routines = "DELIMITER $$\nCREATE PROCEDURE p() BEGIN INSERT INTO a VALUES (1); END$$DROP DATABASE a$$\n\
        DELIMITER //\nGRANT ALL ON x.* TO y//\nUSE b//\nDELIMITER ;\n/* \n */ USE c;";
    assert_eq!(listed(mysql::reaches(routines.as_bytes())), "2:a 5:b 8:c");
}

#[test]
fn mysql_statements_that_only_read_or_mention_one_are_not() {
    for sql in [
        "-- USE shop;\n# DROP DATABASE shop;\n/* DELETE FROM shop.a */",
        "INSERT INTO a VALUES ('\nUSE shop;\n', 1.5)",
        "INSERT INTO a SELECT b.x, event, b.y FROM shop.b b USE INDEX (i) ON DUPLICATE KEY UPDATE a.x = b.x",
        "INSERT INTO a (a.x) (SELECT x FROM shop.b)",
        "CREATE TABLE a LIKE shop.a",
        "CREATE TABLE a (b DECIMAL(3,1) DEFAULT 1.5, c INT REFERENCES b (c) ON DELETE CASCADE) AUTO_INCREMENT=2",
        "CREATE DEFINER=root@db.local VIEW v AS SELECT a.x, REPLACE(a.y, 'a', 'b'), a.z FROM a",
        "/*!50001 CREATE ALGORITHM=UNDEFINED */ /*!50001 VIEW `v` AS select `a`.`x` AS `x` from `a` */;",
        "CREATE TRIGGER t BEFORE DELETE ON a FOR EACH ROW IF OLD.x > 1 THEN SET @y = OLD.x; END IF",
        "UPDATE a JOIN (SELECT s.x FROM shop.s) b ON a.x = b.x AND IF(a.y, a.z, b.z) SET a.y = 1, a.z = 2",
        "DELETE a FROM a JOIN b ON a.x = b.x WHERE b.y IN (SELECT y FROM shop.c) ORDER BY a.x",
        "SELECT a.x FROM shop.a FOR UPDATE",
        "ALTER DATABASE CHARACTER SET utf8mb4",
        "GRANT CREATE, INSERT ON shop.a TO clerk",
        "SET @@GLOBAL.x = 1, @note = 'use coupons'",
    ] {
        assert_eq!(listed(mysql::reaches(sql.as_bytes())), "", "{sql}");
    }
}

#[test]
fn psql_commands_and_statements_about_databases_are_found() {
    for (sql, expected) in [
        ("\\connect shop\n\\c Other;\n\\c -\n\\c", "1:shop 2:Other"),
        ("\\encoding UTF8 \\c \"a b\" clerk", "1:a b"),
        ("\\connect -reuse-previous=on \"dbname='a-b'\"", "1:a-b"),
        ("\\c scratch clerk db.example", "1:*"),
        ("\\c postgres://clerk:hush@db.example/scratch", "1:*"),
        ("\\c 'dbname=scratch port=5433'", "1:*"),
        ("\\c :name", "1:*"),
        ("DROP DATABASE IF EXISTS Shop;\nALTER DATABASE \"Shop\" OWNER TO a;", "1:shop 2:Shop"),
        ("SELECT 'CREATE DATABASE shop' WHERE true\\gexec\nDROP DATABASE b", "1:shop 2:b"),
        ("SELECT 'DROP DATABASE ' || datname FROM pg_database \\gexec", "1:*"),
        ("COPY a FROM stdin;\nit's\n\\c no\n\\.\n\\c shop", "5:shop"),
        ("\\i more.sql", "1:more.sql"),
        ("DROP SCHEMA shop; DELETE FROM shop.a; SELECT $$\n\\c shop\n$$; -- \\c shop", ""),
    ] {
        assert_eq!(listed(postgres::reaches(sql.as_bytes())), expected, "{sql}");
    }
}

#[test]
fn redis_commands_for_other_databases_are_found() {
    for (command, expected) in [
        ("flushall async", "1:*"),
        ("SWAPDB 0 1", "1:0 1:1"),
        ("MOVE key 2", "1:2"),
        ("COPY db b DB 3 REPLACE", "1:3"),
        ("FLUSHDB", ""),
    ] {
        assert_eq!(listed(redis::reaches(&redis_statement(command).words)), expected);
    }
}
